//! The parts of [`App`]. Each is a handle with the use cases of one subject, as in `app.keys().active_key()`, and its
//! methods are in that subject's folder.

use super::App;

/// Who a caller is, and what it may do.
#[derive(Clone, Copy)]
pub struct Access<'a> {
    pub(super) app: &'a App,
}

/// Changes to tokens, policies, roles, auth methods and binding rules.
#[derive(Clone, Copy)]
pub struct Acls<'a> {
    pub(super) app: &'a App,
}

/// CSI volumes, and the calls to their plugins.
#[derive(Clone, Copy)]
pub struct Csi<'a> {
    pub(super) app: &'a App,
}

/// The signed identities of tasks and nodes.
#[derive(Clone, Copy)]
pub struct Identities<'a> {
    pub(super) app: &'a App,
}

/// The routes, certificates and faults of the ingress's hosts.
#[derive(Clone, Copy)]
pub struct Ingress<'a> {
    pub(super) app: &'a App,
}

/// Checking, planning, registering and changing jobs.
#[derive(Clone, Copy)]
pub struct Jobs<'a> {
    pub(super) app: &'a App,
}

/// The cluster's own CA, its members and their join tokens.
#[derive(Clone, Copy)]
pub struct Machines<'a> {
    pub(super) app: &'a App,
}

/// The authority and the intentions of the service mesh.
#[derive(Clone, Copy)]
pub struct Mesh<'a> {
    pub(super) app: &'a App,
}

/// The root keys, and their way between servers.
#[derive(Clone, Copy)]
pub struct Keys<'a> {
    pub(super) app: &'a App,
}

/// Sentinel policies: writing them, and judging jobs and volumes by them.
#[derive(Clone, Copy)]
pub struct Policies<'a> {
    pub(super) app: &'a App,
}

/// Signing in through an auth method.
#[derive(Clone, Copy)]
pub struct Logins<'a> {
    pub(super) app: &'a App,
}

/// The other regions, and the calls to them.
#[derive(Clone, Copy)]
pub struct Regions<'a> {
    pub(super) app: &'a App,
}

/// The encryption of variables.
#[derive(Clone, Copy)]
pub struct Variables<'a> {
    pub(super) app: &'a App,
}

/// What needs attention, and the warnings that this server notes.
#[derive(Clone, Copy)]
pub struct Attentions<'a> {
    pub(super) app: &'a App,
}

/// Where the leader posts what needs attention.
#[derive(Clone, Copy)]
pub struct Notifier<'a> {
    pub(super) app: &'a App,
}

/// Saving and restoring the state.
#[derive(Clone, Copy)]
pub struct Backups<'a> {
    pub(super) app: &'a App,
}

/// Registering nodes, their allocations' reports, and their clones.
#[derive(Clone, Copy)]
pub struct Nodes<'a> {
    pub(super) app: &'a App,
}

/// Forwarding a request to the leader or to another server.
#[derive(Clone, Copy)]
pub struct Requests<'a> {
    pub(super) app: &'a App,
}

/// The health and the feature level of this region's servers.
#[derive(Clone, Copy)]
pub struct Servers<'a> {
    pub(super) app: &'a App,
}

/// Whether the services go to a Consul.
#[derive(Clone, Copy)]
pub struct Services<'a> {
    pub(super) app: &'a App,
}

impl App {
    pub fn attention(&self) -> Attentions<'_> {
        Attentions { app: self }
    }

    pub fn notifier(&self) -> Notifier<'_> {
        Notifier { app: self }
    }

    pub fn backups(&self) -> Backups<'_> {
        Backups { app: self }
    }

    pub fn nodes(&self) -> Nodes<'_> {
        Nodes { app: self }
    }

    pub fn requests(&self) -> Requests<'_> {
        Requests { app: self }
    }

    pub fn servers(&self) -> Servers<'_> {
        Servers { app: self }
    }

    pub fn services(&self) -> Services<'_> {
        Services { app: self }
    }

    pub fn access(&self) -> Access<'_> {
        Access { app: self }
    }

    pub fn acls(&self) -> Acls<'_> {
        Acls { app: self }
    }

    pub fn csi(&self) -> Csi<'_> {
        Csi { app: self }
    }

    pub fn identities(&self) -> Identities<'_> {
        Identities { app: self }
    }

    pub fn ingress(&self) -> Ingress<'_> {
        Ingress { app: self }
    }

    pub fn jobs(&self) -> Jobs<'_> {
        Jobs { app: self }
    }

    pub fn machines(&self) -> Machines<'_> {
        Machines { app: self }
    }

    pub fn mesh(&self) -> Mesh<'_> {
        Mesh { app: self }
    }

    pub fn keys(&self) -> Keys<'_> {
        Keys { app: self }
    }

    pub fn policies(&self) -> Policies<'_> {
        Policies { app: self }
    }

    pub fn logins(&self) -> Logins<'_> {
        Logins { app: self }
    }

    pub fn regions(&self) -> Regions<'_> {
        Regions { app: self }
    }

    pub fn variables(&self) -> Variables<'_> {
        Variables { app: self }
    }
}
