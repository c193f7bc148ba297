//! AWS, and the stores that speak S3.

mod bucket;
mod instances;
mod keys;
mod metadata;
mod signature;

pub use bucket::Bucket;
pub(crate) use instances::AddressKind;
pub use instances::Instances;
pub use keys::Keys;
pub use metadata::Metadata;
use url::Url;

use crate::{CloudError, variable};

/// The region of a store outside AWS, and of an address that names none.
pub const REGION_DEFAULT: &str = "us-east-1";

/// Whether a text can be a region's name. It becomes a part of a host's name.
pub fn is_region(text: &str) -> bool {
    !text.is_empty() && text.chars().all(|c| c.is_ascii_alphanumeric() || c == '-' || c == '_')
}

/// The region of a store outside AWS: the one that is `given`, or else the environment's, or else the default.
pub fn region_of_store(given: &str) -> Result<String, CloudError> {
    Ok(named_region(given)?.unwrap_or_else(|| REGION_DEFAULT.to_owned()))
}

/// The region that is `given`, or else the one in the variables of AWS's own tools.
fn named_region(given: &str) -> Result<Option<String>, CloudError> {
    if !given.is_empty() {
        return Ok(Some(given.to_owned()));
    }
    match ["AWS_REGION", "AWS_DEFAULT_REGION"].into_iter().find_map(|name| Some((name, variable(name)?))) {
        Some((name, region)) if !is_region(&region) => {
            Err(CloudError::Setting(format!("{name} must be a name such as eu-west-1")))
        }
        found => Ok(found.map(|(_, region)| region)),
    }
}

/// The `endpoint` that is given, or else AWS's own for this service.
fn address(endpoint: Option<&Url>, service: &str, region: &str) -> Result<Url, CloudError> {
    let country = if region.starts_with("cn-") { ".cn" } else { "" };
    let own = || Url::parse(&format!("https://{service}.{region}.amazonaws.com{country}")).ok();
    let address = endpoint.cloned().or_else(|| own().filter(|_| is_region(region)));
    address.ok_or_else(|| CloudError::Setting(format!("{region:?} is not the name of a region")))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_region_leads_only_to_amazons_hosts() {
        let host = |region| address(None, "ec2", region).ok().map(String::from);
        assert_eq!(host("eu-west-1").unwrap(), "https://ec2.eu-west-1.amazonaws.com/");
        assert_eq!(host("cn-north-1").unwrap(), "https://ec2.cn-north-1.amazonaws.com.cn/");
        assert_eq!(host("a.example/"), None);
    }
}
