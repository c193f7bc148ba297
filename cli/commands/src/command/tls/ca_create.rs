//! `tls ca create`: create a certificate authority.

use super::issue::{check_dns_name, failed, save, valid_for};
use crate::console::{Console, Failure};
use crate::definition::{Arity, Command};
use crate::flags;
use rcgen::KeyUsagePurpose::{CrlSign, DigitalSignature, KeyCertSign};
use rcgen::{BasicConstraints, DistinguishedName, DnType, GeneralSubtree, IsCa, KeyPair, NameConstraints};

const STREET_OID: [u64; 4] = [2, 5, 4, 9];
const POSTAL_CODE_OID: [u64; 4] = [2, 5, 4, 17];

flags! {
    #[derive(Debug)]
    struct CaCreate {
        /// Days for which the authority is valid. Default 1825
        days: Option<u32> = value("days"),
        /// Allow only names in -domain, -additional-domain, nomad and localhost
        name_constraint: bool,
        /// The cluster's domain, with -name-constraint. Default nomad
        domain: Option<String> = value("domain"),
        /// Another allowed domain, with -name-constraint. May be repeated
        additional_domain: Vec<String> = value("domain"),
        /// The authority's name. Default "Nomad Agent CA" and a random suffix
        common_name: Option<String> = value("name"),
        /// The authority's country
        country: Option<String> = value("code"),
        /// The authority's province
        province: Option<String> = value("name"),
        /// The authority's locality
        locality: Option<String> = value("name"),
        /// The authority's street address
        street_address: Option<String> = value("address"),
        /// The authority's postal code
        postal_code: Option<String> = value("code"),
        /// The authority's organization
        organization: Option<String> = value("name"),
        /// The authority's organizational unit
        organizational_unit: Option<String> = value("name"),
    }
}

pub(super) fn command() -> Command {
    Command::new("create", "Create a certificate authority", run)
        .usage("[options]")
        .example("-days=3650")
        .arity(Arity::none())
}

async fn run(args: &CaCreate, console: Console) -> Result<u8, Failure> {
    let domain = args.domain.as_deref().unwrap_or("nomad");
    let mut params = valid_for(args.days.unwrap_or(1825))?;
    params.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
    params.key_usages = vec![DigitalSignature, KeyCertSign, CrlSign];
    params.distinguished_name = subject(args);
    if args.name_constraint {
        check_dns_name("-domain", domain)?;
        let mut names = vec![domain, "localhost"];
        names.extend((domain != "nomad").then_some("nomad"));
        for name in &args.additional_domain {
            check_dns_name("-additional-domain", name.trim_start_matches('.'))?;
            names.push(name);
        }
        let permitted_subtrees =
            names.into_iter().map(|name| GeneralSubtree::DnsName(name.to_owned())).collect();
        params.name_constraints = Some(NameConstraints { permitted_subtrees, excluded_subtrees: Vec::new() });
    } else if domain != "nomad" || !args.additional_domain.is_empty() {
        return Err(Failure::new(
            "Please provide the -name-constraint flag to use a custom domain constraint",
        ));
    }
    let key = KeyPair::generate().map_err(failed)?;
    let stem = format!("{domain}-agent-ca");
    save(&stem, "CA certificate", &params.self_signed(&key).map_err(failed)?.pem(), &key.serialize_pem())?;
    console.line(format!("==> CA certificate saved to: {stem}.pem"));
    console.line(format!("==> CA certificate key saved to: {stem}-key.pem"));
    Ok(0)
}

fn subject(args: &CaCreate) -> DistinguishedName {
    let mut subject = DistinguishedName::new();
    // The suffix tells the old and the new authority apart during a rotation.
    subject.push(DnType::CommonName, format!("Nomad Agent CA {}", runtime::Mint::random().below(u64::MAX)));
    for (part, value) in [
        (DnType::CommonName, &args.common_name),
        (DnType::OrganizationalUnitName, &args.organizational_unit),
        (DnType::OrganizationName, &args.organization),
        (DnType::from_oid(&POSTAL_CODE_OID), &args.postal_code),
        (DnType::from_oid(&STREET_OID), &args.street_address),
        (DnType::LocalityName, &args.locality),
        (DnType::StateOrProvinceName, &args.province),
        (DnType::CountryName, &args.country),
    ] {
        if let Some(value) = value.as_deref().filter(|value| !value.is_empty()) {
            subject.push(part, value);
        }
    }
    subject
}
