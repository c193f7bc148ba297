//! Which refusals end a client agent.

use app::CommandError;
use app::nodes::{from_reply, reply};
use server::rpc::agent::admit::not_registered;

#[test]
fn only_a_wrong_secret_is_a_fatal_refusal() {
    let fatal_at_a_follower = |error| not_registered(&from_reply(reply(Err(error))).unwrap_err()).fatal;
    assert!(!fatal_at_a_follower(CommandError::Unknown("not committed in time".into())));
    assert!(!fatal_at_a_follower(CommandError::Busy));
    assert!(fatal_at_a_follower(CommandError::WrongNodeSecret));
}
