//! Makes one attempt at a call that the leader asks of a controller plugin. Calls that it does not announce are not made.

use model::csi::call::{Answer, ControllerCall, DEADLINE, Reply};
use model::csi::{ControllerInfo, Trouble, Volume};
use model::job::MountOptions;
use proto::csi as wire;
use proto::csi::controller_client::ControllerClient;
use sorting::SliceOrder;
use tonic::transport::Channel;

use super::connection::Attempt;
use super::messages;
use super::plugins::Plugin;

/// Sends a message to one of the controller's methods.
macro_rules! send {
    ($attempt:expr, $method:ident, $message:expr) => {
        $attempt
            .send($message, |channel, request| async move { client(channel).$method(request).await })
            .await?
    };
}

pub(super) async fn call(plugin: &Plugin, call: ControllerCall) -> Answer {
    let attempt = hiding(plugin.socket.attempt(call.name(), DEADLINE), &call);
    let (can, counts_writers) =
        (plugin.about.controller.clone().unwrap_or_default(), plugin.about.controller_counts_writers);
    if let Some(lacking) = lacks(&can, &call) {
        return Err(attempt.refusal(&format!("the plugin does not support {lacking}")));
    }
    Ok(match call {
        ControllerCall::Create { volume } => {
            let created = send!(attempt, create_volume, messages::create(&volume, counts_writers)).volume;
            let created = created.filter(|volume| !volume.volume_id.is_empty());
            let created = created.ok_or_else(|| attempt.refusal("the plugin's answer names no volume"))?;
            Reply::Created(messages::volume(created, wire::Whereabouts::default()))
        }
        ControllerCall::Validate { volume } => return validate(&attempt, volume, counts_writers).await,
        ControllerCall::Expand { in_use: true, .. } if plugin.about.expands_offline_only => {
            return Err(
                attempt.refusal("the plugin expands only volumes that are not in use; stop its jobs first")
            );
        }
        ControllerCall::Expand { volume, .. } => return expand(&attempt, volume, counts_writers).await,
        ControllerCall::Delete { external_id, secrets } => {
            send!(attempt, delete_volume, wire::Delete { id: external_id, secrets: secrets.0 });
            Reply::Done
        }
        ControllerCall::Attach { .. } if !can.attach => {
            Reply::Attached { publish_context: Default::default() }
        }
        ControllerCall::Attach { volume, external_node_id, capability, options, read_only } => {
            let attach = wire::Attach {
                volume_id: volume.external_id,
                node_id: external_node_id,
                volume_capability: Some(messages::capability(&capability, &options, counts_writers)),
                readonly: read_only && can.read_only_attach,
                secrets: volume.secrets.0,
                volume_context: volume.context,
            };
            Reply::Attached {
                publish_context: send!(attempt, controller_publish_volume, attach).publish_context,
            }
        }
        // Without a node's id, the plugin would detach the volume from every node.
        ControllerCall::Detach { external_node_id, .. } if !can.attach || external_node_id.is_empty() => {
            Reply::Done
        }
        ControllerCall::Detach { external_id, external_node_id, secrets } => {
            let detach =
                wire::Detach { volume_id: external_id, node_id: external_node_id, secrets: secrets.0 };
            send!(attempt, controller_unpublish_volume, detach);
            Reply::Done
        }
        ControllerCall::ListVolumes { max_entries, starting_token } => {
            let page = wire::Page { max_entries, starting_token, ..wire::Page::default() };
            let wire::Volumes { entries, next_token } = send!(attempt, list_volumes, page);
            let read =
                |entry: wire::Listed| Some(messages::volume(entry.volume?, entry.status.unwrap_or_default()));
            Reply::Volumes { volumes: entries.into_iter().filter_map(read).collect(), next_token }
        }
        ControllerCall::CreateSnapshot { external_id, name, secrets, parameters } => {
            let snap = wire::Snap { source_volume_id: external_id, name, secrets: secrets.0, parameters };
            let made = send!(attempt, create_snapshot, snap).snapshot;
            let made = made.ok_or_else(|| attempt.refusal("the plugin's answer names no snapshot"))?;
            Reply::Snapshots { snapshots: vec![messages::snapshot(made)], next_token: String::new() }
        }
        ControllerCall::DeleteSnapshot { id, secrets } => {
            send!(attempt, delete_snapshot, wire::Delete { id, secrets: secrets.0 });
            Reply::Done
        }
        ControllerCall::ListSnapshots { max_entries, starting_token, secrets } => {
            let page = wire::Page { max_entries, starting_token, secrets: secrets.0 };
            let wire::Snapshots { entries, next_token } = send!(attempt, list_snapshots, page);
            let snapshots = entries.into_iter().filter_map(|entry| entry.snapshot).map(messages::snapshot);
            Reply::Snapshots { snapshots: snapshots.collect(), next_token }
        }
    })
}

fn client(channel: Channel) -> ControllerClient<Channel> {
    ControllerClient::new(channel).max_decoding_message_size(proto::MESSAGE_MAX)
}

fn hiding<'a>(attempt: Attempt<'a>, call: &ControllerCall) -> Attempt<'a> {
    use ControllerCall as Call;
    match call {
        Call::Create { volume } | Call::Validate { volume } | Call::Expand { volume, .. } => {
            attempt.hiding(&volume.secrets, &volume.mount_options)
        }
        Call::Attach { volume, options, .. } => attempt.hiding(&volume.secrets, options),
        Call::Delete { secrets, .. }
        | Call::Detach { secrets, .. }
        | Call::CreateSnapshot { secrets, .. }
        | Call::DeleteSnapshot { secrets, .. }
        | Call::ListSnapshots { secrets, .. } => attempt.hiding(secrets, &MountOptions::default()),
        Call::ListVolumes { .. } => attempt,
    }
}

/// What the call needs and the plugin does not announce.
fn lacks(can: &ControllerInfo, call: &ControllerCall) -> Option<&'static str> {
    use ControllerCall as Call;
    match call {
        Call::Create { .. } | Call::Delete { .. } if !can.create => Some("creating and deleting volumes"),
        Call::Create { volume } if !volume.clone_id.is_empty() && !can.clone => Some("cloning volumes"),
        Call::Expand { .. } if !can.expand => Some("expanding volumes"),
        Call::ListVolumes { .. } if !can.list_volumes => Some("listing volumes"),
        Call::CreateSnapshot { .. } | Call::DeleteSnapshot { .. } if !can.snapshot => Some("snapshots"),
        Call::ListSnapshots { .. } if !can.list_snapshots => Some("listing snapshots"),
        _ => None,
    }
}

async fn validate(attempt: &Attempt<'_>, volume: Volume, counts_writers: bool) -> Answer {
    let asked = messages::capabilities(&volume, counts_writers);
    let validate = wire::Validate {
        volume_id: volume.external_id,
        volume_context: volume.context,
        volume_capabilities: asked.clone(),
        parameters: volume.parameters,
        secrets: volume.secrets.0,
    };
    let answer = async { Ok::<_, Trouble>(send!(attempt, validate_volume_capabilities, validate)) };
    let wire::Validated { confirmed, message } = match answer.await {
        Err(trouble) if trouble.not_found => {
            return Ok(Reply::Unconfirmed { why: trouble.to_string(), is_unknown: true });
        }
        answer => answer?,
    };
    let is_silent = confirmed.is_none();
    let confirmed = confirmed.unwrap_or_default().volume_capabilities;
    // Plugins need not repeat the mount options.
    let modes = |one: &wire::Capability| (one.access_mode, one.form.as_ref().map(std::mem::discriminant));
    let Some(missing) =
        asked.iter().position(|one| !confirmed.iter().any(|other| modes(other) == modes(one)))
    else {
        return Ok(Reply::Done);
    };
    let missing = &volume.capabilities[missing];
    let why = format!(
        "the plugin does not confirm {} as {}: {message}",
        missing.access_mode, missing.attachment_mode
    );
    let refusal = attempt.refusal(why.trim_end_matches([':', ' ']));
    // Ceph's RBD and SeaweedFS confirm nothing for modes that they do serve.
    if is_silent { Ok(Reply::Unconfirmed { why: refusal.error, is_unknown: false }) } else { Err(refusal) }
}

async fn expand(attempt: &Attempt<'_>, volume: Volume, counts_writers: bool) -> Answer {
    // By the capability a plugin tells whether a file system has to grow too. With both forms it must assume so.
    let mut capabilities = messages::capabilities(&volume, counts_writers);
    capabilities.order_by_key(|one| matches!(one.form, Some(wire::capability::Form::Block(_))));
    let expand = wire::Expand {
        volume_id: volume.external_id,
        capacity_range: messages::size(volume.capacity_min, volume.capacity_max),
        secrets: volume.secrets.0,
        volume_capability: capabilities.into_iter().next(),
    };
    let expanded = send!(attempt, controller_expand_volume, expand);
    Ok(Reply::Expanded {
        capacity: expanded.capacity_bytes,
        expand_on_nodes: expanded.node_expansion_required,
    })
}
