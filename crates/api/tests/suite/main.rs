//! Tests of the API's JSON, and of its conversions to and from the model.
#![expect(clippy::unwrap_used, reason = "helpers of tests may unwrap as tests may")]

mod canonical;
mod decoding;
mod encoding;
mod footprint;
mod jobdiff;
mod limits;
mod own_volumes;
mod query;
mod roundtrip;
mod texts;
mod validate;
