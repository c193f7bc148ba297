//! What the CDI files of a node may add up to. Limits for each file alone would multiply. Pure.

use std::collections::BTreeMap;

use serde_json::Value;

use super::spec::Spec;

const DEVICES_MAX: usize = 16_384;
/// The node's registration carries the descriptions in one message, and every server stores them.
const DESCRIBED_BYTES_MAX: usize = 4 << 20;
const CONTENT_BYTES_MAX: usize = 16 << 20;
/// What an entry counts beside its text, so that many short ones are bounded too.
const ENTRY_BYTES: usize = 32;

/// The size of one file, or of several.
#[derive(Debug, Clone, Copy, Default)]
pub(super) struct Size {
    devices: usize,
    /// Kind, name, model and attributes of each device, with those that it has from its file.
    described_bytes: usize,
    /// All values, with YAML's aliases expanded.
    content_bytes: usize,
}

/// The limit that a file would pass.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub(super) enum Excess {
    #[error("the node would have more than the limit of {DEVICES_MAX} devices")]
    Devices,
    #[error("the names and attributes of the node's devices would pass the limit of {} MiB", DESCRIBED_BYTES_MAX >> 20)]
    Described,
    #[error("the content of the node's CDI files would pass the limit of {} MiB", CONTENT_BYTES_MAX >> 20)]
    Content,
}

impl Size {
    /// The size of a document before its devices are known.
    pub(super) fn of_document(document: &Value) -> Size {
        Size { content_bytes: content_bytes(document), ..Size::default() }
    }

    pub(super) fn with_devices_of(self, spec: &Spec) -> Size {
        let shared = ENTRY_BYTES + spec.kind.len() + described_bytes(&spec.annotations);
        let each = spec
            .devices
            .iter()
            .map(|device| shared + device.name.len() + described_bytes(&device.annotations));
        Size { devices: spec.devices.len(), described_bytes: each.sum(), ..self }
    }

    /// Adds a file, unless the sum would pass a limit.
    pub(super) fn admit(&mut self, file: Size) -> Result<(), Excess> {
        let sum = Size {
            devices: self.devices + file.devices,
            described_bytes: self.described_bytes + file.described_bytes,
            content_bytes: self.content_bytes + file.content_bytes,
        };
        *self = match sum {
            _ if sum.devices > DEVICES_MAX => return Err(Excess::Devices),
            _ if sum.described_bytes > DESCRIBED_BYTES_MAX => return Err(Excess::Described),
            _ if sum.content_bytes > CONTENT_BYTES_MAX => return Err(Excess::Content),
            _ => sum,
        };
        Ok(())
    }
}

fn content_bytes(value: &Value) -> usize {
    let inner = match value {
        Value::Array(items) => items.iter().map(content_bytes).sum(),
        Value::Object(entries) => entries.iter().map(|(key, value)| key.len() + content_bytes(value)).sum(),
        scalar => scalar.as_str().map_or(0, str::len),
    };
    ENTRY_BYTES + inner
}

fn described_bytes(annotations: &BTreeMap<String, String>) -> usize {
    annotations.iter().map(|(key, value)| ENTRY_BYTES + key.len() + value.len()).sum()
}
