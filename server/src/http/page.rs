//! Filtering and pagination of lists: `filter`, `per_page`, `next_token`, `reverse`.

pub(super) mod seek;

use std::cmp::Ordering;

use api::query::ReadOptions;
use filter::Filter;
use sorting::SliceOrder;

use super::blocking::Found;
use super::filter_types::FilterView;
use app::error::ApiError;

/// One page of a list, and the token of the next one.
pub(super) struct Page<T> {
    items: Vec<T>,
    next_token: Option<String>,
}

impl<T> Page<T> {
    /// Converts a page to a read result, mapping each item with `show`.
    pub(super) fn found<S>(
        page: Result<Page<T>, ApiError>,
        index: u64,
        show: impl FnMut(T) -> S,
    ) -> Found<Vec<S>> {
        match page {
            Ok(page) => Found {
                value: Ok(page.items.into_iter().map(show).collect()),
                index,
                next_token: page.next_token,
            },
            Err(error) => Found { value: Err(error), index, next_token: None },
        }
    }
}

/// Takes the requested page from `items`, which must be in token order. Only items that match the filter count.
///
/// A token that names a missing item resumes at the next one, so deletions between pages lose nothing.
pub(super) fn take<T>(
    items: impl Iterator<Item = T>,
    options: &ReadOptions,
    token_of: impl Fn(&T) -> Token,
    filter_view: FilterView<T>,
) -> Result<Page<T>, ApiError> {
    let filter = parse_filter(&options.filter).map_err(|error| {
        ApiError::BadRequest(format!(
            "failed to create result paginator: failed to read filter expression: {error}"
        ))
    })?;
    let begin = options.next_token.as_str();
    let mut page = Vec::new();
    let before = if options.reverse { Ordering::Greater } else { Ordering::Less };
    for item in items {
        if !begin.is_empty() {
            let token = token_of(&item);
            if token.cmp(&token.read_as(begin)) == before {
                continue;
            }
        }
        if let Some(filter) = &filter {
            let passes = filter_view.passes(filter, &item);
            let passes = passes
                .map_err(|error| ApiError::BadRequest(format!("failed to read result page: {error}")))?;
            if !passes {
                continue;
            }
        }
        let full = i32::try_from(page.len()).unwrap_or(i32::MAX) >= options.per_page;
        if options.per_page != 0 && full {
            return Ok(Page { items: page, next_token: Some(token_of(&item).to_string()) });
        }
        page.push(item);
    }
    Ok(Page { items: page, next_token: None })
}

/// The filter of a request; `None` when there is none.
pub(super) fn parse_filter(text: &str) -> Result<Option<Filter>, filter::ParseError> {
    if text.is_empty() { Ok(None) } else { runtime::blocking::in_place(|| Filter::parse(text)).map(Some) }
}

/// A pagination token: an item's position in its list.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Token {
    Text(String),
    Indexed(u64, String),
    Number(u64),
    /// Namespace and id, compared separately. As one string, `a-b.x` would sort before `a.x`.
    Named(String, String),
}

impl Token {
    /// Parses `text` as a token of the same variant as this one.
    fn read_as(&self, text: &str) -> Token {
        let indexed = match self {
            Token::Text(_) => None,
            Token::Named(..) => {
                let (namespace, id) = text.split_once('.').unwrap_or((text, ""));
                Some(Token::Named(namespace.to_owned(), id.to_owned()))
            }
            Token::Number(_) => text.parse().ok().map(Token::Number),
            Token::Indexed(..) => text
                .split_once('.')
                .and_then(|(index, id)| Some(Token::Indexed(index.parse().ok()?, id.to_owned()))),
        };
        indexed.unwrap_or_else(|| Token::Text(text.to_owned()))
    }
}

impl std::fmt::Display for Token {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Token::Text(text) => f.write_str(text),
            Token::Indexed(index, id) => write!(f, "{index}.{id}"),
            Token::Number(number) => number.fmt(f),
            Token::Named(namespace, id) => write!(f, "{namespace}.{id}"),
        }
    }
}

/// Sorts items by token, descending if `reverse` is set.
pub(super) fn in_order<T>(mut items: Vec<T>, reverse: bool, token_of: impl Fn(&T) -> Token) -> Vec<T> {
    items.order_by_cached_key(&token_of);
    if reverse {
        items.reverse();
    }
    items
}

/// The token for lists in creation order. With an id prefix, they are in id order instead.
pub(super) fn created(options: &ReadOptions, create_index: u64, id: String) -> Token {
    if options.prefix.is_empty() { Token::Indexed(create_index, id) } else { Token::Text(id) }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn page(options: &ReadOptions) -> (Vec<&'static str>, Option<String>) {
        let filter_view = FilterView::new("string", |item: &&str| serde_json::Value::from(*item));
        let items = ["a", "b", "d", "e"].into_iter();
        let page = take(items, options, |item| Token::Text((*item).to_owned()), filter_view).unwrap();
        (page.items, page.next_token)
    }

    #[test]
    fn pages_follow_each_other_and_survive_deletions() {
        let at =
            |token: &str| ReadOptions { per_page: 2, next_token: token.into(), ..ReadOptions::default() };
        assert_eq!(page(&at("")), (vec!["a", "b"], Some("d".into())));
        assert_eq!(page(&at("d")), (vec!["d", "e"], None));
        assert_eq!(page(&at("c")), (vec!["d", "e"], None));
        let nothing = ReadOptions { per_page: -1, ..ReadOptions::default() };
        assert_eq!(page(&nothing), (vec![], Some("a".into())));
    }
}
