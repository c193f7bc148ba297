//! Cuts a list of any length into parts that fit a message.

/// A part has at most this many bytes, unless it is a single item.
pub const PART_BYTES: usize = 1 << 20;

/// The items in their order, in parts that are not empty. It reads at most one item beyond the part that it returns.
pub fn parts<T>(items: impl Iterator<Item = T>, bytes_of: fn(&T) -> usize) -> impl Iterator<Item = Vec<T>> {
    let mut items = items.peekable();
    std::iter::from_fn(move || {
        let first = items.next()?;
        let (mut bytes, mut part) = (bytes_of(&first), vec![first]);
        while let Some(item) = items.next_if(|item| bytes + bytes_of(item) <= PART_BYTES) {
            bytes += bytes_of(&item);
            part.push(item);
        }
        Some(part)
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_large_item_travels_alone() {
        let (half, large) = (PART_BYTES / 2, PART_BYTES * 3);
        let found = Vec::from_iter(parts([half, half, 1, large, 2, 3].into_iter(), |bytes| *bytes));
        assert_eq!(found, [vec![half, half], vec![1], vec![large], vec![2, 3]]);
    }
}
