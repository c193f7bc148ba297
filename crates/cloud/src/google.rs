//! Google Cloud.

mod bucket;
mod instances;
mod key_file;
mod token;

pub use bucket::Bucket;
pub use instances::Instances;
use serde_json::Value;
pub use token::{Scope, token};
pub(crate) use token::{ask_metadata, metadata_of_machine};

use crate::CloudError;

/// Reads an answer that has to be `what`. The decoder's message is left out, because it could quote a token.
fn object(answer: &str, what: &'static str) -> Result<Value, CloudError> {
    serde_json::from_str(answer).ok().filter(Value::is_object).ok_or(CloudError::Unreadable(what))
}

/// Reads a page of any of Google's lists, and takes what `pick` finds in each item.
fn page(answer: &str, pick: &dyn Fn(&Value) -> Option<&str>) -> Result<crate::Page, CloudError> {
    let list = object(answer, "a list")?;
    let items = list["items"].as_array().into_iter().flatten().filter_map(pick).map(str::to_owned).collect();
    Ok(crate::Page { items, next: list["nextPageToken"].as_str().unwrap_or_default().to_owned() })
}
