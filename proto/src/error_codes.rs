//! The codes of the errors that messages between agents carry. Their texts are only for people.

use model::ErrorCode;

use crate::v1::{Told, WriteReply};

macro_rules! with_error_code {
    ($($message:ident),+) => {$(
        impl $message {
            pub fn failed(code: ErrorCode, text: impl Into<String>) -> $message {
                $message { error: text.into(), error_code: Some(code.as_str().to_owned()), ..Default::default() }
            }

            /// `None` after a success.
            pub fn failure(&self) -> Option<ErrorCode> {
                let has_failed = self.error_code.is_some() || !self.error.is_empty();
                has_failed.then(|| ErrorCode::of(self.error_code.as_ref(), &self.error))
            }
        }
    )+};
}

with_error_code!(Told, WriteReply);
