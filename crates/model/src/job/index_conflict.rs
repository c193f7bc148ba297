//! Why a registration with `EnforceIndex` was refused.

use std::fmt;

const START: &str = "Enforcing job modify index ";

/// How the stored job differs from what the client expected. The numbers are values of `JobModifyIndex`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum IndexConflict {
    /// The client expected no job.
    Exists,
    Missing {
        wanted: u64,
    },
    Changed {
        wanted: u64,
        actual: u64,
    },
}

impl IndexConflict {
    /// Finds the conflict in an error that may have other text around it.
    pub fn within(error: &str) -> Option<IndexConflict> {
        let text = &error[error.find(START)?..];
        let mut numbers =
            text.split(|letter: char| !letter.is_ascii_digit()).filter_map(|digits| digits.parse().ok());
        let (wanted, actual) = (numbers.next()?, numbers.next().unwrap_or(0));
        let all = [Self::Exists, Self::Missing { wanted }, Self::Changed { wanted, actual }];
        all.into_iter().find(|conflict| text.starts_with(&conflict.to_string()))
    }
}

impl fmt::Display for IndexConflict {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Exists => write!(f, "{START}0: job already exists"),
            Self::Missing { wanted } => write!(f, "{START}{wanted}: job does not exist"),
            Self::Changed { wanted, actual } => {
                write!(f, "{START}{wanted}: job exists with conflicting job modify index: {actual}")
            }
        }
    }
}
