//! A backup opens every token, so the permission to save one must be given by its name.

use serde_json::Value;
use tests::eventually::eventually;

use super::{holder, restart, send, server};
use crate::setups::servers::attempt;

#[tokio::test]
async fn an_operator_saves_a_backup_only_with_the_capability() {
    let mut cluster = server("", "").await;
    let operator = holder(&cluster, "operator", r#"operator { policy = "write" }"#).await;
    let saver = holder(&cluster, "saver", r#"operator { capabilities = ["snapshot-save"] }"#).await;
    let file = cluster.dir().join("saved.snap");
    let save = ["operator", "snapshot", "save", "-token", &operator, file.to_str().unwrap()];
    let refusal = attempt(&cluster, 0, &save).unwrap_err();
    assert!(refusal.contains("snapshot-save"), "{refusal}");
    assert_eq!(send(&cluster, 0, &saver, "GET /v1/operator/snapshot", Value::Null).await.0, 200);

    restart(&mut cluster, 0, |config| format!("{config}acl {{ explicit_snapshot_save = false }}\n")).await;
    eventually("a backup", async || {
        send(&cluster, 0, &operator, "GET /v1/operator/snapshot", Value::Null).await.0 == 200
    })
    .await;
}
