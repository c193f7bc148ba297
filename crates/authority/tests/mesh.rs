//! The certificates of the mesh, as another library reads them.
#![expect(clippy::unwrap_used, reason = "helpers of tests may unwrap as tests may")]

use authority::{Certificate, Key, PublicKey, Signer};
use p256::ecdsa::signature::Verifier;
use p256::ecdsa::{Signature, VerifyingKey};
use sha2::{Digest, Sha256};
use x509_parser::extensions::GeneralName;
use x509_parser::pem::{Pem, parse_x509_pem};

const URI: &str = "spiffe://test.consul/ns/default/dc/east/svc/web";

fn signer(secret: &str) -> Signer {
    Signer { key: Key::from_secret(secret.as_bytes()), trust_domain: "test.consul".into() }
}

fn leaf(signer: &Signer, holder: &str) -> Certificate {
    signer.leaf(URI, "", signer.key.derive(holder).public(), 1_000..2_000).unwrap()
}

fn decoded(certificate: &Certificate) -> Pem {
    parse_x509_pem(certificate.pem.as_bytes()).unwrap().1
}

fn is_issued_by(certificate: &Certificate, ca: &Certificate) -> bool {
    let both = [certificate, ca].map(decoded);
    let [certificate, ca] = both.each_ref().map(|pem| pem.parse_x509().unwrap());
    let key = VerifyingKey::from_sec1_bytes(&ca.public_key().subject_public_key.data).unwrap();
    let signature = Signature::from_der(&certificate.signature_value.data).unwrap();
    ca.is_ca()
        && certificate.issuer() == ca.subject()
        && key.verify(certificate.tbs_certificate.as_ref(), &signature).is_ok()
}

#[test]
fn a_leaf_names_one_service_for_its_time_and_is_no_ca() {
    let pem = decoded(&leaf(&signer("a"), "holder"));
    let leaf = pem.parse_x509().unwrap();
    assert_eq!(
        leaf.subject_alternative_name().unwrap().unwrap().value.general_names,
        [GeneralName::URI(URI)]
    );
    assert_eq!(leaf.validity().not_before.timestamp()..leaf.validity().not_after.timestamp(), 1_000..2_000);
    let usage = leaf.extended_key_usage().unwrap().unwrap().value;
    assert!(usage.client_auth && usage.server_auth && !leaf.is_ca());
}

#[test]
fn every_server_makes_the_same_leaf_and_each_holder_gets_its_own() {
    let [first, again, other] = ["one", "one", "two"].map(|holder| leaf(&signer("a"), holder));
    assert_eq!(first.pem, again.pem);
    assert_ne!(first.serial, other.serial);
}

#[test]
fn a_new_leaf_leads_to_the_former_root_only_through_the_cross_signature() {
    let (old, new) = (signer("a"), signer("b"));
    let root = |by: &Signer, of: &Signer| by.root(of.key.public(), 0..3_000).unwrap();
    let (leaf, cross_signed) = (leaf(&new, "holder"), root(&old, &new));
    assert!(is_issued_by(&leaf, &root(&new, &new)) && !is_issued_by(&leaf, &root(&old, &old)));
    assert!(is_issued_by(&leaf, &cross_signed) && is_issued_by(&cross_signed, &root(&old, &old)));
}

#[test]
fn keys_are_read_back_and_invalid_ones_are_refused() {
    let key = signer("a").key;
    let public = key.public().to_hex();
    assert_eq!(
        Key::from_pem(&key.to_pem()).unwrap().public().id(),
        PublicKey::from_hex(&public).unwrap().id()
    );
    for text in ["", "zz", &public[..64], &format!("04{}", "01".repeat(64))] {
        assert!(PublicKey::from_hex(text).is_err() && Key::from_pem(text).is_err(), "{text}");
    }
}

/// Servers of two releases run side by side during an upgrade, and both derive their keys from the stored secret.
#[test]
fn keys_and_certificates_are_those_of_earlier_releases() {
    let signer = signer("a");
    let leaves = (0..16).map(|holder| leaf(&signer, &holder.to_string()).pem);
    let all = String::from_iter([signer.key.to_pem()].into_iter().chain(leaves));
    assert_eq!(
        hex::encode(Sha256::digest(all)),
        "a23134967a8176c33f0176b1c816b9571269394f221e3d381c821ff2168a5dc6"
    );
}
