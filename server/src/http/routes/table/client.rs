//! Routes for `/v1/client`, which the agent of a node answers.

use std::collections::BTreeMap;

use api::client::{
    AllocRestartRequest, AllocSignalRequest, AllocUsage, CheckStatus, Done, FileInfo, Frame, HostStats,
    NodeMeta, NodeMetaApplyRequest,
};
use api::openapi::Content::{Bytes, Json, Lines, Text};
use api::openapi::{no_query, query};
use model::node::DynamicVolume;
use model::openapi_schema::{Described, SchemaRegistry};
use serde_json::{Value, json};

use super::rows;
use crate::http::routes::{Access, Row, Verb};
use crate::http::{client, unsupported};

pub(super) const ROWS: &[Row] = rows! {
    Get "/v1/client/fs/logs/:alloc" Session "read-logs" => client::logs(alloc),
        query("namespace task type plain @frames").answers(&[Lines(Frame::schema), Text]);
    Get "/v1/client/fs/:what/:alloc" Session "read-fs" => client::fs(what, alloc),
        query("namespace path limit @frames").answers(&[Json(files), Text, Bytes]);
    Get "/v1/client/fs/:what" Session "read-fs" => client::fs_without_alloc(what),
        no_query().always_fails().other_responses(&[(200, Text)]);
    Get "/v1/client/stats" Session "node:read" => client::stats(),
        query("@node").answers(&[Json(HostStats::schema)]);
    Act "/v1/client/gc" Session "node:write" => client::of_node(),
        query("@node");
    Put "/v1/client/gc" Session "node:write" => client::of_node(),
        query("@node");
    Other "/v1/client/identity" Local "" => unsupported::node_identity();
    Other "/v1/client/identity/renew" Local "" => unsupported::node_identity();
    Get "/v1/client/metadata" Session "node:read" => client::of_node(),
        query("@node").answers(&[Json(NodeMeta::schema)]);
    Put "/v1/client/metadata" Session "node:write" => client::apply_metadata(),
        query("@node").takes(NodeMetaApplyRequest::schema).answers(&[Json(NodeMeta::schema)]);
    Get "/v1/client/allocation/:alloc/stats" Session "read-job" => client::of_alloc(alloc),
        query("namespace task").answers(&[Json(AllocUsage::schema)]);
    Get "/v1/client/allocation/:alloc/checks" Session "read-job" => client::of_alloc(alloc),
        query("namespace").answers(&[Json(Checks::schema)]);
    Put "/v1/client/allocation/:alloc/signal" Session "alloc-lifecycle" => client::signal(alloc),
        query("namespace").takes(AllocSignalRequest::schema).answers(&[Json(Done::schema)]);
    Act "/v1/client/allocation/:alloc/restart" Session "alloc-lifecycle" => client::restart(alloc),
        query("namespace").may_take(AllocRestartRequest::schema).answers(&[Json(Done::schema)]);
    Put "/v1/client/allocation/:alloc/restart" Session "alloc-lifecycle" => client::restart(alloc),
        query("namespace").may_take(AllocRestartRequest::schema).answers(&[Json(Done::schema)]);
    Get "/v1/client/allocation/:alloc/exec" Session "alloc-exec" => client::without_socket(),
        query("namespace task command tty ws_handshake").with_status(101);
    Act "/v1/client/allocation/:alloc/gc" Session "submit-job" => client::of_alloc(alloc),
        query("namespace");
    Put "/v1/client/allocation/:alloc/gc" Session "submit-job" => client::of_alloc(alloc),
        query("namespace");
    Get "/v1/client/allocation/:alloc/snapshot" Session "management" => client::of_alloc(alloc),
        query("namespace").answers(&[Bytes]);
    Put "/v1/client/allocation/:alloc/pause" Session "submit-job" => client::not_implemented(),
        no_query().always_fails().may_fail_with(&[501]);
    Get "/v1/client/allocation/:alloc/:what" Local "" => client::no_resource(),
        no_query().always_fails();
    Put "/v1/client/allocation/:alloc/:what" Local "" => client::no_resource(),
        no_query().always_fails();
    Get "/v1/client/allocation/:alloc" Local "" => client::no_resource(),
        no_query().always_fails();
    Put "/v1/client/volume" Session "management" => client::of_node(),
        query("@node").takes(DynamicVolume::schema);
    Delete "/v1/client/volume/:volume" Session "management" => client::of_node(),
        query("@node");
};

type Checks = Option<BTreeMap<String, CheckStatus>>;

/// `ls` returns a list of files, `stat` one file and `stream` frames.
fn files(registry: &mut SchemaRegistry) -> Value {
    json!({ "anyOf": [Vec::<FileInfo>::schema(registry), FileInfo::schema(registry), Frame::schema(registry)] })
}
