//! The check of a submitted ACL or Sentinel policy that their parsers cannot make, because they also read stored ones.

use app::requests::error::ApiError;
use gotext::line_ends::{BARE_RETURN, bare_return};

/// JSON has no comments, so its line ends do not matter.
pub(super) fn check_line_ends(text: &str) -> Result<(), ApiError> {
    let found = bare_return(text).filter(|_| !text.trim_start().starts_with('{'));
    found.map_or(Ok(()), |(_, line)| {
        Err(ApiError::BadRequest(format!("line {line} of the policy: {BARE_RETURN}")))
    })
}
