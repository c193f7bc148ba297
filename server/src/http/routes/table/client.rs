//! Routes for `/v1/client`, which the agent of a node answers.

use std::collections::BTreeMap;

use api::client::{
    AllocRestartRequest, AllocSignalRequest, AllocTemplates, AllocUsage, CheckStatus, Done, FileInfo, Frame,
    HostStats, NodeIdentity, NodeIdentityRenewRequest, NodeMeta, NodeMetaApplyRequest,
};
use api::openapi::Content::{Bytes, Json, Lines, Text};
use api::openapi::{no_query, query};
use model::node::DynamicVolume;
use model::openapi_schema::{Described, SchemaRegistry};
use serde_json::{Value, json};

use super::rows;
use crate::http::handlers::client;
use crate::http::routes::{Access, Row, Verb};

pub(super) const ROWS: &[Row] = rows! {
    /// Read a task's output
    ///
    /// `task` is required, and `type` is `stdout` or `stderr`.
    ///
    /// - 404: The allocation is unknown.
    Get "/v1/client/fs/logs/:alloc" Session [Alloc(&[ReadLogs, ReadFs])] => client::logs(alloc),
        query("namespace task type plain @frames").answers(&[Lines(Frame::schema), Text]);
    /// Read an allocation's files
    ///
    /// `what` is `ls` for a directory, `stat` for the facts about a file, `cat` for its bytes, `readat` for a part of
    /// them, or `stream` to follow it. As in Nomad, the errors of `cat` and `readat` have the status 200.
    ///
    /// - 404: The allocation is unknown.
    Get "/v1/client/fs/:what/:alloc" Session [Alloc(&[ReadFs])] => client::fs(what, alloc),
        query("namespace path limit @frames").answers(&[Json(files), Text, Bytes]);
    /// Says that the allocation's id is missing.
    Get "/v1/client/fs/:what" Session [Namespace(&[ReadFs])] => client::fs_without_alloc(what),
        no_query().always_fails().other_responses(&[(200, Text)]);
    /// Read a node's resource usage
    Get "/v1/client/stats" Session [NODE_READ] => client::stats(),
        query("history @node").answers(&[Json(HostStats::schema)]);
    /// Clean up a node, by GET
    ///
    /// Does the same as PUT. Nomad's clients send it this way.
    Act "/v1/client/gc" Session [NODE_WRITE] => client::of_node(),
        query("@node");
    /// Clean up a node
    ///
    /// Removes the directories of the allocations that have ended.
    Put "/v1/client/gc" Session [NODE_WRITE] => client::of_node(),
        query("@node");
    /// Admit a node that may be a clone
    ///
    /// The node records its present UUID, and starts the groups that are protected or have `replace = false`. For any
    /// other node this changes nothing. Nomad does not have this.
    ///
    /// - 400: Another agent has the node's id, and may run the same tasks.
    /// - 500: The node cannot write to its disk.
    Put "/v1/client/admit" Session [NODE_WRITE] => client::admit(),
        query("@node").answers(&[Json(BTreeMap::<String, String>::schema)]);
    /// Read a node's identity
    Get "/v1/client/identity" Session [NODE_READ] => client::of_node(),
        query("@node").answers(&[Json(NodeIdentity::schema)]);
    /// Renew a node's identity
    Put "/v1/client/identity/renew" Session [NODE_WRITE] => client::renew_identity(),
        query("@node").may_take(NodeIdentityRenewRequest::schema).answers(&[Json(BTreeMap::<String, String>::schema)]);
    /// Read a node's metadata
    Get "/v1/client/metadata" Session [NODE_READ] => client::of_node(),
        query("@node").answers(&[Json(NodeMeta::schema)]);
    /// Change a node's metadata
    ///
    /// The agent keeps the change across restarts, and tells the servers.
    Put "/v1/client/metadata" Session [NODE_WRITE] => client::apply_metadata(),
        query("@node").takes(NodeMetaApplyRequest::schema).answers(&[Json(NodeMeta::schema)]);
    /// Read an allocation's resource usage
    ///
    /// - 404: The allocation is unknown.
    Get "/v1/client/allocation/:alloc/stats" Session [OrServer(&Alloc(&[ReadJob]))] => client::of_alloc(alloc),
        query("namespace task history").answers(&[Json(AllocUsage::schema)]);
    /// Read the results of an allocation's checks
    ///
    /// The response has the results by the id of the check.
    ///
    /// - 404: The allocation is unknown.
    Get "/v1/client/allocation/:alloc/checks" Session [Alloc(&[ReadJob])] => client::of_alloc(alloc),
        query("namespace").answers(&[Json(Checks::schema)]);
    /// Ask whether an allocation's rolling templates have a change pending
    ///
    /// The node reads their key-value secrets from Vault again, and waits up to five seconds for them to be rendered.
    /// Nomad does not have this endpoint.
    ///
    /// - 404: The allocation is unknown.
    Get "/v1/client/allocation/:alloc/templates" Session [Alloc(&[ReadJob])] => client::of_alloc(alloc),
        query("namespace").answers(&[Json(AllocTemplates::schema)]);
    /// Send a signal to an allocation's tasks
    ///
    /// - 404: The allocation is unknown.
    Put "/v1/client/allocation/:alloc/signal" Session [Alloc(&[AllocLifecycle])] => client::signal(alloc),
        query("namespace").takes(AllocSignalRequest::schema).answers(&[Json(Done::schema)]);
    /// Restart an allocation's tasks, by GET
    ///
    /// Does the same as PUT.
    ///
    /// - 404: The allocation is unknown.
    Act "/v1/client/allocation/:alloc/restart" Session [Alloc(&[AllocLifecycle])] => client::restart(alloc),
        query("namespace").may_take(AllocRestartRequest::schema).answers(&[Json(Done::schema)]);
    /// Restart an allocation's tasks
    ///
    /// The tasks restart in the same allocation.
    ///
    /// - 404: The allocation is unknown.
    Put "/v1/client/allocation/:alloc/restart" Session [Alloc(&[AllocLifecycle])] => client::restart(alloc),
        query("namespace").may_take(AllocRestartRequest::schema).answers(&[Json(Done::schema)]);
    /// Run a command in a task
    ///
    /// Opens a WebSocket whose messages are JSON, with all data in base64. The caller sends `{"stdin": {"data": "…"}}`,
    /// `{"stdin": {"close": true}}` and `{"tty_size": {"height": 24, "width": 80}}`. The node sends `stdout` and
    /// `stderr` in the same form as `stdin`, and at the end `{"exited": true, "result": {"exit_code": 0}}`. An error
    /// after the upgrade is the reason of the close frame.
    ///
    /// Rights: Needs `alloc-exec` in the allocation's namespace. A task that is not isolated, as with `raw_exec`, also
    /// needs `alloc-node-exec`.
    ///
    /// - 400: The request asks for no WebSocket. With access control on, it gets 500.
    Get "/v1/client/allocation/:alloc/exec" Session [Public] => client::without_socket(),
        query("namespace task command tty ws_handshake").with_status(101);
    /// Remove an allocation's directory, by GET
    ///
    /// Does the same as PUT.
    ///
    /// - 404: The allocation is unknown.
    Act "/v1/client/allocation/:alloc/gc" Session [Alloc(&[SubmitJob, GcAllocation])] => client::of_alloc(alloc),
        query("namespace");
    /// Remove an allocation's directory
    ///
    /// The allocation must have ended.
    ///
    /// - 404: The allocation is unknown.
    Put "/v1/client/allocation/:alloc/gc" Session [Alloc(&[SubmitJob, GcAllocation])] => client::of_alloc(alloc),
        query("namespace");
    /// Download an allocation's data
    ///
    /// The response is a tar archive of the directories that a migration takes along.
    ///
    /// - 404: The allocation is unknown.
    /// - 409: The allocation still runs.
    Get "/v1/client/allocation/:alloc/snapshot" Session [OrAgent(&Management)] => client::of_alloc(alloc),
        query("namespace").answers(&[Bytes]);
    /// Returns 501, because pausing a task by hand is not supported.
    ///
    /// - 501: Always.
    Get "/v1/client/allocation/:alloc/pause" Session [Namespace(&[ReadJob])] => client::not_implemented(),
        no_query().always_fails();
    /// Returns 501, because pausing a task by hand is not supported.
    ///
    /// - 501: Always.
    Put "/v1/client/allocation/:alloc/pause" Session [Namespace(&[SubmitJob, PauseAllocation])]
        => client::not_implemented(),
        no_query().always_fails();
    /// Returns 404 for every other path below an allocation.
    Get "/v1/client/allocation/:alloc/:what" Any [Public] => client::no_resource(),
        no_query().always_fails();
    /// Returns 404 for every other path below an allocation.
    Put "/v1/client/allocation/:alloc/:what" Any [Public] => client::no_resource(),
        no_query().always_fails();
    /// Returns 404. Read `/v1/allocation/{alloc}` instead.
    Get "/v1/client/allocation/:alloc" Any [Public] => client::no_resource(),
        no_query().always_fails();
    /// End the repair of a node's files
    ///
    /// The leader sends this to a node. Other callers use `/v1/node/{node}/repair`.
    ///
    /// - 500: The node cannot write to its disk. The leader passes this response on.
    Put "/v1/client/repair" Session [Server] => client::of_node(),
        query("@node").may_take(api::actions::NodeRepairRequest::schema).answers(&[Json(api::actions::NodeRepaired::schema)]);
    /// Have a node call another
    ///
    /// A server sends this to a node when another node tests its network.
    ///
    /// - 400: An address is not valid, or there are more than eight.
    Put "/v1/client/call" Session [Server] => client::of_node(),
        query("@node").takes(api::actions::NodeCallRequest::schema).answers(&[Json(api::actions::NodeCalled::schema)]);
    /// Make a host volume on a node
    ///
    /// The leader sends this to a node. Other callers use `/v1/volume/host/create`.
    ///
    /// - 500: The node refuses the volume, or its plugin fails. The leader passes this response on.
    Put "/v1/client/volume" Session [Server] => client::of_node(),
        query("@node").takes(DynamicVolume::schema);
    /// Remove a host volume from a node
    ///
    /// The leader sends this to a node. Other callers use `/v1/volume/host/{volume}`.
    ///
    /// - 500: The node refuses the volume, or its plugin fails. The leader passes this response on.
    Delete "/v1/client/volume/:volume" Session [Server] => client::of_node(),
        query("@node");
};

type Checks = Option<BTreeMap<String, CheckStatus>>;

/// `ls` returns a list of files, `stat` one file and `stream` frames.
fn files(registry: &mut SchemaRegistry) -> Value {
    json!({ "anyOf": [Vec::<FileInfo>::schema(registry), FileInfo::schema(registry), Frame::schema(registry)] })
}
