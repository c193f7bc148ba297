//! What the API says about backups and restores, and the headers for a backup's root keys.

use model::wire::List;

use crate::shape::shape;

shape! {
    /// What a restore changes, compared with the state that the servers have before it.
    RestoreReport {
        /// The jobs, tokens, variables and CSI volumes that differ, in this order.
        "Changes" changes: List<Change>,
        /// True if these servers do not know what has happened since the backup, so that `Changes` may lack jobs that
        /// run on the nodes.
        "Incomplete" incomplete: bool = empty,
        /// True if the present tokens, policies, roles, auth methods, Sentinel policies and the mesh's intentions and CA
        /// stay in place of the backup's.
        "KeepsAccess" keeps_access: bool = empty,
        /// The backup of the state that the restore has replaced. Empty in a dry run.
        "UndoFile" undo_file: String = empty,
        /// The name of the server that has that file.
        "UndoServer" undo_server: String = empty,
        /// How many of the backup's variables cannot be read, because their root key is missing.
        "UnreadableVariables" unreadable_variables: u64,
    }
    /// One object that differs in a backup.
    Change as "RestoreChange" {
        /// `comes back`, `changes`, `goes` or, for a variable, `stays`.
        "Effect" effect: String,
        /// The id of a job or a volume, a variable's path, or a token's accessor id.
        "ID" id: String,
        /// Such as `job`, `token`, `variable` or `volume`.
        "Kind" kind: String,
        /// Empty for a token.
        "Namespace" namespace: String,
        /// A job's versions, or a token's name.
        "Note" note: String,
        /// True for a token that these servers have deleted, and that works again.
        "Revoked" revoked: bool,
    }
    /// What the servers have found on the nodes since the last restore.
    RestoreStatus {
        /// The names of the nodes that have not reported and are not down.
        "AwaitedNodes" awaited_nodes: List<String>,
        /// The CSI plugins that have not yet said where their volumes are attached.
        "AwaitedPlugins" awaited_plugins: List<String>,
        /// The jobs of which a newer version runs on until an operator decides.
        "Kept" kept: List<Kept>,
        /// The names of the nodes that are down and have not reported.
        "MissedNodes" missed_nodes: List<String>,
        /// The time of the restore, or null if there has been none.
        "RestoredAt" restored_at: Option<String>,
        /// The first 1,000 of the running allocations that the backup has no place for.
        "Stopped" stopped: List<Stopped>,
        /// How many of those there are.
        "StoppedCount" stopped_count: u64,
        /// How many running allocations the backup did not know, and were taken over.
        "TakenOver" taken_over: u64,
        /// True while the servers wait for the nodes, and place or stop nothing unasked.
        "Waiting" waiting: bool,
        /// The jobs whose groups with data still wait, because a node that has not reported may know a newer version.
        "WaitingJobs" waiting_jobs: List<WaitingJob>,
    }
    /// A job that waits for a node after a restore.
    WaitingJob as "RestoreWaitingJob" {
        "JobID" job_id: String,
        "Namespace" namespace: String,
    }
    /// A job of which a newer version than the backup's runs on.
    Kept as "RestoreKeptJob" {
        "JobID" job_id: String,
        "Namespace" namespace: String,
        /// The version that runs.
        "Version" version: u64,
    }
    /// An allocation that a restore stops.
    Stopped as "RestoreStoppedAllocation" {
        /// The allocation's id.
        "AllocID" alloc_id: String,
        /// The allocation's name.
        "AllocName" alloc_name: String,
        "JobID" job_id: String,
        "Namespace" namespace: String,
        /// The name of its node.
        "NodeName" node_name: String,
    }
}

/// Request header: the operator's key, which seals and unseals the root keys.
pub const KEY_HEADER: &str = "x-drover-snapshot-key";
/// Response header of a save or a restore: the number of variables whose root key is missing.
pub const UNREADABLE_HEADER: &str = "x-drover-unreadable-variables";

/// Extracts a key from text, dropping a byte order mark and surrounding whitespace.
///
/// # Errors
/// The key is malformed. The message describes the required format.
pub fn key_in(text: &str) -> Result<&str, &'static str> {
    let key = text.trim_start_matches('\u{feff}').trim();
    let fits = (32..=1024).contains(&key.len()) && key.bytes().all(|byte| byte.is_ascii_graphic());
    fits.then_some(key).ok_or("a snapshot key is one word of 32 to 1024 random ASCII characters")
}
