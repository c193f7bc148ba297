//! Which refusals end a client agent.

use app::CommandError;
use app::requests::write_reply::{from_reply, reply};
use server::rpc::agent::admit::not_registered;

#[test]
fn only_a_wrong_secret_is_a_fatal_refusal() {
    let fatal_at_a_follower = |error| not_registered(&from_reply(reply(Err(error))).unwrap_err()).fatal;
    assert!(!fatal_at_a_follower(CommandError::Unknown("not committed in time".into())));
    assert!(!fatal_at_a_follower(CommandError::Busy));
    assert!(fatal_at_a_follower(CommandError::WrongNodeSecret));
}

#[test]
fn a_follower_reads_the_code_of_a_reply_and_not_its_words() {
    let unknown = CommandError::Unknown("not committed in time".into());
    assert_eq!(from_reply(reply(Err(unknown.clone()))), Err(unknown));
    let quoting = CommandError::Refused(CommandError::WrongNodeSecret.to_string());
    assert_eq!(from_reply(reply(Err(quoting.clone()))), Err(quoting));
}
