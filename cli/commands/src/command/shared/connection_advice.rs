//! Tells a user who has set no address or no token how to set one.

use crate::args::{DEFAULT_ADDRESS, General};
use crate::console::{Console, Failure, connection, environment};

/// The command would otherwise go to another cluster or namespace than its user thinks.
pub(crate) fn warn_of_unread_variables(console: Console) {
    for name in ["ADDR", "TOKEN", "NAMESPACE", "REGION", "CACERT"] {
        if environment(&format!("DROVER_{name}")).is_some() && environment(&format!("NOMAD_{name}")).is_none()
        {
            console
                .error(format!("Warning: DROVER_{name} has no effect; the variable is called NOMAD_{name}"));
        }
    }
}

/// A failure is only a text by now, in the words of Go's client.
pub(crate) fn after(failure: &Failure, general: &General) -> Option<&'static str> {
    let (used, says) = (connection(general).ok()?, |words| failure.message.contains(words));
    if used.address == DEFAULT_ADDRESS && says(DEFAULT_ADDRESS) && says("connection refused") {
        return Some(
            "Hint: no agent answers on this machine. Set NOMAD_ADDR to the address of your cluster, save a connection with \
             \"drover context add\", or start an agent with \"drover agent -dev\".",
        );
    }
    (used.token.is_empty() && says("403 (Permission denied")).then_some(
        "Hint: the command has sent no token. Set NOMAD_TOKEN, or save a token with \"drover context add\".",
    )
}
