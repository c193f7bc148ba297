//! What a task needs in order to use the devices that it was given, in the terms of the Container Device Interface.

use std::path::PathBuf;

use supervisor::wire::DeviceNode;

use crate::Mount;

/// The changes to a task's surroundings for all of its devices. Their variables are already in the task's environment.
#[derive(Debug, Clone, Default)]
pub struct DeviceEdits {
    pub nodes: Vec<DeviceNode>,
    pub mounts: Vec<Mount>,
    /// Further groups of the task's user.
    pub gids: Vec<u32>,
    /// The names under which an engine finds the devices in the files, such as `nvidia.com/gpu=0`.
    pub names: Vec<String>,
    /// The directories of those files.
    pub spec_dirs: Vec<PathBuf>,
    /// What only a container runtime can apply.
    pub for_runtime: Vec<RuntimeEdit>,
    /// Every device is a card of NVIDIA's, so their runtime can stand in for the files.
    pub only_nvidia: bool,
    /// A device that the task was given, but that the node no longer has.
    pub absent: Option<String>,
}

/// An edit that is no variable, device file, bind mount or group.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, thiserror::Error)]
pub enum RuntimeEdit {
    /// A program that runs while the container is made.
    #[error("the hook {}", .0.display())]
    Hook(PathBuf),
    /// Any other key of a file, or a mount of a new file system.
    #[error("{0}")]
    Other(String),
    /// `nvidia-smi` lists the card, but no file does.
    #[error("a CDI file, which `nvidia-ctk cdi generate` writes")]
    NoFile,
}

impl RuntimeEdit {
    /// NVIDIA's hooks link the mounted libraries and enter them in the linker's cache. A root directory that is made of
    /// the machine's has both already.
    pub(crate) fn is_for_images_only(&self) -> bool {
        matches!(self, RuntimeEdit::Hook(path) if path.ends_with("nvidia-ctk") || path.ends_with("nvidia-cdi-hook"))
    }
}
