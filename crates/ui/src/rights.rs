//! What the viewer may see and do. Pages ask before they show anything from the snapshot.

/// A right, as the `/v1` route with the same data requires it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Need<'a> {
    /// A namespace and capabilities separated by `|`, of which one is enough.
    In(&'a str, &'static str),
    /// Any capability in this namespace.
    Namespace(&'a str),
    /// A namespace, a variable's path, and `list`, `read`, `write` or `destroy`.
    Variable(&'a str, &'a str, &'static str),
    NodeRead,
    NodeWrite,
    AgentRead,
    OperatorRead,
    Management,
}

/// How the viewer is known.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Session {
    /// Access control is off.
    Open,
    Anonymous,
    /// The browser has a token that has expired or was deleted.
    Expired,
    SignedIn,
}

/// The rights of one viewer.
pub trait Rights {
    fn allows(&self, need: Need<'_>) -> bool;
    fn session(&self) -> Session;
}
