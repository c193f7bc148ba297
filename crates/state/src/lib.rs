//! The replicated state machine as a pure function from commands to rows, events and outcomes.
//!
//! [`State`] uses persistent maps, so a clone is O(1) and readers can keep an immutable snapshot. This crate never
//! reads a clock, draws random numbers, logs or waits. `apply` cannot fail halfway, because a command runs all its
//! checks before its first write.

pub mod apply;
pub mod check;
pub mod command;
pub mod event;
pub mod outcome;
pub mod row;
mod rules;
pub mod shared;
mod state;
pub mod table;

pub use apply::Applied;
pub use command::csi::{AttachmentChange, AttachmentNews, VolumeChange};
pub use command::job_operation::{JobOperation, Scaling};
pub use command::membership::MembershipChange;
pub use command::operation::{DeploymentAction, MoveSteps, Operation, TurnStep};
pub use command::restore::{RestoreStep, RestoredRow};
pub use command::urgency::Urgency;
pub use command::{Collect, Command, Envelope, Seed};
pub use event::{Cause, Event};
pub use outcome::answer::Answer;
pub use outcome::{Outcome, Refusal};
pub use row::load::DecodedRow;
pub use row::{RowError, RowKey};
use rules::Rule;
pub use state::State;
pub use state::csi::VOLUMES_CLASS;
pub use state::csi::plugins::{Controller, Instances, Plugin};
pub use state::csi::steps::VolumeStep;
pub use state::dependencies::{Readiness, Unmet};
pub use state::gate::Gate;
pub use state::homes::{Binding, Doubt, Home, Homes, Member, Tie};
pub use state::membership::MachineStanding;
pub use state::pacing::Round;
pub use state::progress::{Healthy, Progress};
pub use state::revisions::Revisions;
pub use state::seek::{Rows, Seek};
pub use state::standing::Standing;
pub use state::work::Work;
pub use table::Table;
pub use table::jobs::JobSummary;
