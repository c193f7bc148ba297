//! The limit on a volume holds for what is stored, and many blocks do not hold up a node.

use serde_json::json;
use tests::csi::{user_job, volume};

use super::site::{ONE_WRITER, SIGN, Site, group};

pub(super) async fn neither_repeats_nor_a_plugin_take_a_volume_past_its_limit(site: &Site) {
    let create = async |id: &str, field: &str, key: &str| {
        let mut asked = volume(id, "dirs", ONE_WRITER);
        asked[field] = json!({ key: "a".repeat(40_000) });
        let (path, body) = (format!("/v1/volume/csi/{id}/create"), json!({ "Volumes": [asked] }));
        site.cluster.put(site.server(), &path, &body).await.map_err(|error| error.to_string())
    };
    create("repeated", "Context", "first").await.unwrap();
    let why = create("repeated", "Context", "second").await.unwrap_err();
    assert!(why.contains("as it would be stored, the definition is larger than 65536"), "{why}");
    // The plugin returns the parameters as the context.
    let why = create("answered", "Parameters", "first").await.unwrap_err();
    assert!(why.contains("with the plugin's answer, the definition is larger than 65536"), "{why}");
}

pub(super) async fn a_group_with_as_many_blocks_as_it_may_have_runs(site: &Site) {
    site.create(&volume("blocks", "dirs", ONE_WRITER)).await;
    let mut job = user_job("blocks", "blocks", ONE_WRITER, SIGN);
    let blocks = &mut group(&mut job)["Volumes"];
    for number in 1..model::job::limits::OF_GROUP_MAX {
        blocks[format!("block{number}")] = blocks["v"].clone();
    }
    site.submit(&job).await;
    site.signed("blocks", "blocks", 1).await;
    site.stop("blocks").await;
    site.released("blocks").await;
}
