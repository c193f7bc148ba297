//! Filtering and pagination of lists: `filter`, `per_page`, `next_token`, `reverse`.

pub(super) mod seek;
mod token;

use api::query::ReadOptions;
use filter::Filter;
use sorting::SliceOrder;

use super::blocking::Found;
use super::filter_types::FilterView;
use app::requests::error::ApiError;
pub use token::Token;

/// The requested page of `items`, which may come in any order. No two may have the same token.
pub(super) fn sort_and_take<T>(
    items: impl Iterator<Item = T>,
    options: &ReadOptions,
    token_of: impl Fn(&T) -> Token,
    filter_view: FilterView<T>,
) -> Found<Vec<T>> {
    let mut items: Vec<T> = items.collect();
    items.order_by_cached_key(&token_of);
    take(items.into_iter(), options, token_of, filter_view)
}

/// The requested page of `items`, whose tokens must rise. Only items that match the filter count.
///
/// A token that names a missing item resumes at the next one, so deletions between pages lose nothing.
pub(super) fn take<T>(
    mut items: impl DoubleEndedIterator<Item = T>,
    options: &ReadOptions,
    token_of: impl Fn(&T) -> Token,
    filter_view: FilterView<T>,
) -> Found<Vec<T>> {
    let refused = |why: String| Found::of(Err(ApiError::BadRequest(why)));
    let filter = match parse_filter(&options.filter) {
        Ok(filter) => filter,
        Err(error) => {
            return refused(format!(
                "failed to create result paginator: failed to read filter expression: {error}"
            ));
        }
    };
    let items = std::iter::from_fn(|| if options.reverse { items.next_back() } else { items.next() });
    let mut page = Vec::new();
    for item in
        items.skip_while(|item| !options.next_token.is_empty() && token_of(item).is_before_page(options))
    {
        match filter.as_ref().map(|filter| filter_view.passes(filter, &item)) {
            Some(Err(error)) => return refused(format!("failed to read result page: {error}")),
            Some(Ok(false)) => continue,
            Some(Ok(true)) | None => {}
        }
        let full = i32::try_from(page.len()).unwrap_or(i32::MAX) >= options.per_page;
        if options.per_page != 0 && full {
            return Found::page(page, Some(token_of(&item).to_string()));
        }
        page.push(item);
    }
    Found::page(page, None)
}

/// The filter of a request; `None` when there is none.
pub(super) fn parse_filter(text: &str) -> Result<Option<Filter>, filter::ParseError> {
    if text.is_empty() { Ok(None) } else { runtime::blocking::in_place(|| Filter::parse(text)).map(Some) }
}
