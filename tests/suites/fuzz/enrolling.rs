//! What a machine and a server read before they trust each other: join tokens, certificates and enrollment messages.

use enrollment::wire::{self, Request, Response};
use enrollment::{Claim, Token};
use futures::executor::block_on;

use super::harness::{Target, fuzz};

#[test]
fn join_tokens() {
    let run = |input: &[u8]| {
        if let Ok(token) = super::text(input).parse::<Token>() {
            assert_eq!(token.reveal(), super::text(input).trim());
        }
    };
    fuzz(&Target {
        name: "join-token",
        words: &["-", "drover1", "node", "server", "both", "é"],
        more: None,
        run,
    });
}

#[test]
fn certificates_of_machines() {
    let run = |input: &[u8]| {
        if let Some(claim) = Claim::read(input) {
            assert_eq!(claim.machine.id, enrollment::machine_id(claim.key()));
            // The corpus has a root, which has signed itself.
            let root = model::machine::CaRoot { public_key: claim.key().to_hex(), ..Default::default() };
            let _ = claim.issuer(&model::machine::ClusterCa { roots: vec![root], ..Default::default() });
        }
    };
    fuzz(&Target {
        name: "machine-certificate",
        words: &["drover://machine/", "/", "both"],
        more: None,
        run,
    });
}

#[test]
fn enrollment_messages() {
    let run = |input: &[u8]| {
        let framed = [&(input.len() as u32).to_be_bytes()[..], input].concat();
        for bytes in [input, &framed] {
            let _ = block_on(wire::receive::<Request>(&mut &*bytes, wire::REQUEST_BYTES_MAX));
            match block_on(wire::receive::<Response>(&mut &*bytes, wire::RESPONSE_BYTES_MAX)) {
                Ok(Ok(granted)) => assert!(granted.grant.is_valid(1) || granted.grant.is_due(1)),
                Ok(Err(refusal)) => drop(enrollment::Error::from(refusal).to_string()),
                Err(_) => {}
            }
        }
    };
    let words = &["null", "{}", "[", "-9223372036854775808", "9223372036854775807", "\"join\":"];
    fuzz(&Target { name: "enrollment", words, more: None, run });
}
