//! Lists that a service gives out in pages.

use crate::CloudError;

const PAGES_MAX: usize = 200;

/// One page of a list.
#[derive(Debug, Default, PartialEq, Eq)]
pub struct Page {
    pub items: Vec<String>,
    /// Asks for the next page. It is empty on the last one.
    pub next: String,
}

/// The items of all pages. `page` gets an empty text for the first. A page without items need not be the last.
pub(crate) fn all(page: &dyn Fn(&str) -> Result<Page, CloudError>) -> Result<Vec<String>, CloudError> {
    let mut so_far = Page::default();
    for _ in 0..PAGES_MAX {
        let Page { items, next } = page(&so_far.next)?;
        so_far.items.extend(items);
        if next.is_empty() {
            return Ok(so_far.items);
        }
        so_far.next = next;
    }
    Err(CloudError::Endless(PAGES_MAX))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_list_cannot_go_on_for_ever() {
        let endless = all(&|_| Ok(Page { items: Vec::new(), next: "again".to_owned() }));
        assert_eq!(endless.unwrap_err().to_string(), "the answer has more than 200 pages");
    }
}
