//! The `template` and `artifact` blocks: files rendered or downloaded into a task's directory.

use super::ChangeMode;
use crate::wire::{Dict, List, Ns, wire};

wire! {
    /// A file that the node renders from a Go template, and renders again when its data changes.
    Template {
        /// What the node does with the task when the file changes: `restart`, `signal`, `script` or `noop`.
        /// `rolling`, which Nomad does not have, restarts only as many allocations at a time as an update replaces.
        "ChangeMode" change_mode: Option<ChangeMode>,
        /// The command for the mode `script`.
        "ChangeScript" change_script: Option<ChangeScript>,
        /// The signal for the mode `signal`, which has the default `SIGHUP`.
        "ChangeSignal" change_signal: Option<String>,
        /// Where the file is written, relative to the task's directory. A template must have one.
        "DestPath" dest_path: String,
        /// The text of the template. A template has either this or `SourcePath`.
        "EmbeddedTmpl" embedded_tmpl: String,
        /// If true, the file's lines of the form `KEY=value` become environment variables of the task. The
        /// `ChangeMode` then cannot be `signal`.
        "Envvars" envvars: bool,
        /// If true, reading a key that a map lacks is an error.
        "ErrMissingKey" err_missing_key: bool,
        /// The id of the group that owns the file.
        "Gid" gid: Option<i64>,
        /// The text that opens an action in the template.
        "LeftDelim" left_delim: Option<String>,
        /// If true, the file is rendered once and not kept current.
        "Once" once: bool,
        /// The mode of the file, in octal.
        "Perms" perms: Option<String>,
        /// The text that closes an action in the template.
        "RightDelim" right_delim: Option<String>,
        /// A file in the task's directory that holds the template.
        "SourcePath" source_path: String,
        /// The node waits for a random time up to this before it applies `ChangeMode`.
        "Splay" splay: Option<Ns>,
        /// The id of the user who owns the file.
        "Uid" uid: Option<i64>,
        /// Obsolete. A job that sets it gets a warning.
        "VaultGrace" vault_grace: Ns,
        /// How long the node gathers changes before it renders.
        "Wait" wait: Option<WaitConfig>,
    }
    /// A command that runs in the task when a rendered file changes.
    ChangeScript {
        /// The arguments of the command.
        "Args" args: List<String>,
        /// The program to run.
        "Command" command: String,
        /// If true, the task fails when the command does.
        "FailOnError" fail_on_error: bool,
        /// If true, the command also runs after the task's first start.
        "RunOnFirstRender" run_on_first_render: bool,
        /// How long the command may take.
        "Timeout" timeout: Option<Ns>,
    }
    /// How long changes are gathered before rendering.
    WaitConfig {
        /// The longest that a change waits.
        "Max" max: Option<Ns>,
        /// How long the data must stay unchanged before the node renders.
        "Min" min: Option<Ns>,
    }
    /// A file or directory that the node downloads for a task. Archives are unpacked.
    Artifact {
        /// If true, the files belong to the task's user.
        "Chown" chown: bool,
        /// Headers for an HTTP or S3 request.
        "GetterHeaders" getter_headers: Dict,
        /// If true, the node accepts any certificate of the server.
        "GetterInsecure" getter_insecure: bool,
        /// `file` or `dir` says what the source is, and `any` lets the node find out.
        "GetterMode" getter_mode: Option<String>,
        /// Options of the download, such as `checksum`, `archive` or `ref`.
        "GetterOptions" getter_options: Dict,
        /// The address to download, by HTTP, HTTPS or git, from S3 or Cloud Storage, or a `file` on the node. An artifact must have one.
        "GetterSource" getter_source: String,
        /// Where the download goes, relative to the task's directory.
        "RelativeDest" relative_dest: Option<String>,
    }
}
