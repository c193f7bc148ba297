//! The few requests that Drover sends to AWS, Google Cloud and Azure, and their credentials. Every request blocks.
//!
//! Nothing here guesses which cloud a machine is in, and no error holds a secret. See `docs/reference/clouds.md`.

pub mod aws;
mod error;
pub mod google;
mod http;
mod look_up;
mod machine;
mod pages;
mod xml;

pub use error::CloudError;
pub use http::{InvalidEndpoint, endpoint};
pub use look_up::{InvalidLookUp, LookUp, Source};
pub use machine::Provider;
pub use pages::Page;

/// A variable of the environment, unless it is empty.
fn variable(name: &str) -> Option<String> {
    std::env::var(name).ok().filter(|value| !value.is_empty())
}
