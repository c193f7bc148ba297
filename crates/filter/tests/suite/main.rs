//! Tests of the filter language through its public interface.
#![expect(clippy::unwrap_used, reason = "helpers of tests may unwrap as tests may")]

mod hostile;
mod vectors;
