//! The keys of each provider.

use super::words::{Words, is_name};
use super::{InvalidLookUp, Source};
use crate::aws::{AddressKind, Keys, is_region};
use crate::{aws, endpoint, google};

const COMPUTE_ADDRESS: &str = "https://compute.googleapis.com";

pub(super) fn source(words: &mut Words, warnings: &mut Vec<String>) -> Result<Source, InvalidLookUp> {
    match words.text("provider").as_deref() {
        Some("aws") => of_aws(words, warnings).map(Source::Aws),
        Some("gce") => of_google(words).map(Source::Google),
        Some(other) => Err(unsupported("provider", other)),
        None => Err(InvalidLookUp::Missing("provider=aws, provider=gce or exec=, unless it is an address")),
    }
}

fn of_aws(words: &mut Words, warnings: &mut Vec<String>) -> Result<aws::Instances, InvalidLookUp> {
    if let Some(service) = words.text("service").filter(|service| service != "ec2") {
        return Err(unsupported("service", &service));
    }
    let keys = Keys {
        id: words.secret("access_key_id"),
        secret: words.secret("secret_access_key"),
        session_token: words.secret("session_token"),
    };
    if keys.id.is_empty() != keys.secret.is_empty() {
        return Err(InvalidLookUp::Missing("both access_key_id and secret_access_key, or neither"));
    }
    let kind = match words.text("addr_type").as_deref() {
        None | Some("private_v4") => AddressKind::PrivateV4,
        Some("public_v4") => AddressKind::PublicV4,
        Some("public_v6") => AddressKind::PublicV6,
        // Nomad starts with such an entry, so a configuration that is in use may have one.
        Some(_) => {
            let warning = "addr_type is none of private_v4, public_v4 and public_v6, so private_v4 is used";
            warnings.push(warning.to_owned());
            AddressKind::PrivateV4
        }
    };
    let region = words.parsed("region", |text| {
        is_region(text).then(|| text.to_owned()).ok_or("must be a name such as eu-west-1")
    })?;
    Ok(aws::Instances {
        tag_key: words.text("tag_key").ok_or(InvalidLookUp::Missing("tag_key"))?,
        tag_value: words.written("tag_value").ok_or(InvalidLookUp::Missing("tag_value"))?,
        region: region.unwrap_or_default(),
        kind,
        endpoint: words.parsed("endpoint", endpoint)?,
        keys,
    })
}

fn of_google(words: &mut Words) -> Result<google::Instances, InvalidLookUp> {
    let tag = words.text("tag_value");
    let label = match (words.text("label_key"), words.text("label_value")) {
        (Some(key), Some(value)) => Some((key, value)),
        (None, None) if tag.is_some() => None,
        _ => return Err(InvalidLookUp::Missing("tag_value, or both label_key and label_value")),
    };
    let zone_pattern = words.parsed("zone_pattern", |text| match gotext::regexp::compile(text) {
        Ok(_) => Ok(text.to_owned()),
        Err(why) => Err(format!("is not a regular expression: {why}")),
    })?;
    let usual = || endpoint(COMPUTE_ADDRESS).expect("the constant is a URL");
    Ok(google::Instances {
        project: words.text("project_name").unwrap_or_default(),
        zone_pattern: zone_pattern.unwrap_or_default(),
        tag,
        label,
        key_file: words.text("credentials_file"),
        endpoint: words.parsed("endpoint", endpoint)?.unwrap_or_else(usual),
    })
}

fn unsupported(key: &str, value: &str) -> InvalidLookUp {
    InvalidLookUp::Unsupported(if is_name(value) { format!("{key}={value}") } else { format!("this {key}") })
}
