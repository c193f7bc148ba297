//! Indents lines by two spaces per level.
//!
//! A line that opens any number of brackets adds one level until they are closed. A line that closes more than it opens
//! is indented like the lines after it.

use super::lines::{Line, Piece};

/// Spaces per level.
const STEP: usize = 2;

pub(super) fn set(lines: &mut [Line<'_>]) {
    // How many brackets each level has open.
    let mut levels: Vec<usize> = Vec::new();
    for line in lines {
        let net: isize = line.pieces.iter().map(Piece::brackets).sum();
        if net < 0 {
            close(&mut levels, net.unsigned_abs());
        }
        if let Some(first) = line.pieces.first_mut() {
            first.blanks = STEP * levels.len();
        }
        if net > 0 {
            levels.push(net.unsigned_abs());
        }
    }
}

fn close(levels: &mut Vec<usize>, mut count: usize) {
    while let Some(open) = levels.last_mut().filter(|_| count > 0) {
        let closed = count.min(*open);
        *open -= closed;
        count -= closed;
        if *open == 0 {
            levels.pop();
        }
    }
}
