//! A long list of row keys.

use state::RowKey;

/// Keys per chunk.
const PIECE: usize = 1_024;

/// The keys of changed rows, in order and with repeats. The list is chunked because it reaches tens of megabytes under
/// load, and growing one vector would copy it while clients wait.
#[derive(Debug, Default)]
pub struct Rows {
    pieces: Vec<Vec<RowKey>>,
    len: usize,
}

impl Rows {
    pub(crate) fn len(&self) -> usize {
        self.len
    }

    pub(crate) fn iter(&self) -> impl Iterator<Item = &RowKey> {
        self.pieces.iter().flatten()
    }

    /// Appends `more`. A long list is moved chunk by chunk.
    pub(crate) fn append(&mut self, more: Rows) {
        if more.len < PIECE / 2 {
            self.extend(more.pieces.into_iter().flatten());
        } else {
            self.len += more.len;
            self.pieces.extend(more.pieces);
        }
    }
}

impl Extend<RowKey> for Rows {
    fn extend<I: IntoIterator<Item = RowKey>>(&mut self, rows: I) {
        for row in rows {
            match self.pieces.last_mut().filter(|piece| piece.len() < PIECE) {
                Some(piece) => piece.push(row),
                None => {
                    // Most lists have only a few rows.
                    let room = if self.pieces.is_empty() { 1 } else { PIECE };
                    let mut piece = Vec::with_capacity(room);
                    piece.push(row);
                    self.pieces.push(piece);
                }
            }
            self.len += 1;
        }
    }
}

impl FromIterator<RowKey> for Rows {
    fn from_iter<I: IntoIterator<Item = RowKey>>(rows: I) -> Rows {
        let mut all = Rows::default();
        all.extend(rows);
        all
    }
}

#[cfg(test)]
mod tests {
    use state::State;

    use super::*;
    use crate::tests::fixture::register;

    #[test]
    fn rows_stay_in_order_however_they_come() {
        let mut state = State::new();
        let changed = |number| state.apply(register(&format!("job-{number}"), "", number)).dirty;
        let names: Vec<_> = (0..2_000).flat_map(changed).collect();
        let (mut rows, mut rest) = (Rows::default(), names.as_slice());
        for count in [1, 700, 3, 5_000, 0, 40, 600, 2_000].into_iter().cycle() {
            let (some, others) = rest.split_at(rest.len().min(count));
            rows.append(some.iter().cloned().collect());
            rest = others;
            if rest.is_empty() {
                break;
            }
        }
        assert_eq!(rows.len(), names.len());
        assert!(rows.iter().eq(&names));
    }
}
