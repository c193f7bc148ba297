//! Checks the rules of `ARCHITECTURE.md` and `CONTRIBUTING.md`, and that the manual is current.

mod conditions;
mod configuration;
mod decisions;
mod dependencies;
mod features;
mod files;
mod job_files;
mod layers;
mod licences;
mod map;
mod openapi;
mod partners;
mod paths;
mod purity;
mod recorded;
mod suggestions;
mod test_programs;
mod tiers;
mod wording;
