//! Routes for `/v1/client`, which the agent of a node answers.

use std::collections::BTreeMap;

use api::client::{
    AllocRestartRequest, AllocSignalRequest, AllocUsage, CheckStatus, Done, FileInfo, Frame, HostStats,
    NodeIdentity, NodeIdentityRenewRequest, NodeMeta, NodeMetaApplyRequest,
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
    Get "/v1/client/fs/logs/:alloc" Session [Alloc(&[ReadLogs, ReadFs])] => client::logs(alloc),
        query("namespace task type plain @frames").answers(&[Lines(Frame::schema), Text]);
    Get "/v1/client/fs/:what/:alloc" Session [Alloc(&[ReadFs])] => client::fs(what, alloc),
        query("namespace path limit @frames").answers(&[Json(files), Text, Bytes]);
    Get "/v1/client/fs/:what" Session [Namespace(&[ReadFs])] => client::fs_without_alloc(what),
        no_query().always_fails().other_responses(&[(200, Text)]);
    Get "/v1/client/stats" Session [NODE_READ] => client::stats(),
        query("history @node").answers(&[Json(HostStats::schema)]);
    Act "/v1/client/gc" Session [NODE_WRITE] => client::of_node(),
        query("@node");
    Put "/v1/client/gc" Session [NODE_WRITE] => client::of_node(),
        query("@node");
    Get "/v1/client/identity" Session [NODE_READ] => client::of_node(),
        query("@node").answers(&[Json(NodeIdentity::schema)]);
    Put "/v1/client/identity/renew" Session [NODE_WRITE] => client::renew_identity(),
        query("@node").may_take(NodeIdentityRenewRequest::schema).answers(&[Json(BTreeMap::<String, String>::schema)]);
    Get "/v1/client/metadata" Session [NODE_READ] => client::of_node(),
        query("@node").answers(&[Json(NodeMeta::schema)]);
    Put "/v1/client/metadata" Session [NODE_WRITE] => client::apply_metadata(),
        query("@node").takes(NodeMetaApplyRequest::schema).answers(&[Json(NodeMeta::schema)]);
    Get "/v1/client/allocation/:alloc/stats" Session [Alloc(&[ReadJob])] => client::of_alloc(alloc),
        query("namespace task history").answers(&[Json(AllocUsage::schema)]);
    Get "/v1/client/allocation/:alloc/checks" Session [Alloc(&[ReadJob])] => client::of_alloc(alloc),
        query("namespace").answers(&[Json(Checks::schema)]);
    Put "/v1/client/allocation/:alloc/signal" Session [Alloc(&[AllocLifecycle])] => client::signal(alloc),
        query("namespace").takes(AllocSignalRequest::schema).answers(&[Json(Done::schema)]);
    Act "/v1/client/allocation/:alloc/restart" Session [Alloc(&[AllocLifecycle])] => client::restart(alloc),
        query("namespace").may_take(AllocRestartRequest::schema).answers(&[Json(Done::schema)]);
    Put "/v1/client/allocation/:alloc/restart" Session [Alloc(&[AllocLifecycle])] => client::restart(alloc),
        query("namespace").may_take(AllocRestartRequest::schema).answers(&[Json(Done::schema)]);
    Get "/v1/client/allocation/:alloc/exec" Session [Public] => client::without_socket(),
        query("namespace task command tty ws_handshake").with_status(101);
    Act "/v1/client/allocation/:alloc/gc" Session [Alloc(&[SubmitJob, GcAllocation])] => client::of_alloc(alloc),
        query("namespace");
    Put "/v1/client/allocation/:alloc/gc" Session [Alloc(&[SubmitJob, GcAllocation])] => client::of_alloc(alloc),
        query("namespace");
    Get "/v1/client/allocation/:alloc/snapshot" Session [OrAgent(&Management)] => client::of_alloc(alloc),
        query("namespace").answers(&[Bytes]);
    Put "/v1/client/allocation/:alloc/pause" Session [Namespace(&[SubmitJob, PauseAllocation])]
        => client::not_implemented(),
        no_query().always_fails().may_fail_with(&[501]);
    Get "/v1/client/allocation/:alloc/:what" Local [Public] => client::no_resource(),
        no_query().always_fails();
    Put "/v1/client/allocation/:alloc/:what" Local [Public] => client::no_resource(),
        no_query().always_fails();
    Get "/v1/client/allocation/:alloc" Local [Public] => client::no_resource(),
        no_query().always_fails();
    Put "/v1/client/volume" Session [Server] => client::of_node(),
        query("@node").takes(DynamicVolume::schema);
    Delete "/v1/client/volume/:volume" Session [Server] => client::of_node(),
        query("@node");
};

type Checks = Option<BTreeMap<String, CheckStatus>>;

/// `ls` returns a list of files, `stat` one file and `stream` frames.
fn files(registry: &mut SchemaRegistry) -> Value {
    json!({ "anyOf": [Vec::<FileInfo>::schema(registry), FileInfo::schema(registry), Frame::schema(registry)] })
}
