//! Asks EC2 for the addresses of the running instances that have a tag.

use std::time::Instant;

use jiff::Timestamp;
use transport::outbound::Body;
use url::Url;

use super::signature::{Signed, sha256};
use super::{Keys, Metadata};
use crate::http::{Call, FORM, escaped, form};
use crate::{CloudError, Page, pages, xml};

/// A search for instances of EC2.
#[derive(Clone)]
pub struct Instances {
    pub(crate) tag_key: String,
    pub(crate) tag_value: String,
    /// Empty for the machine's own.
    pub(crate) region: String,
    pub(crate) kind: AddressKind,
    pub(crate) endpoint: Option<Url>,
    pub(crate) keys: Keys,
}

/// Which of an instance's addresses are wanted.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum AddressKind {
    PrivateV4,
    PublicV4,
    PublicV6,
}

impl Instances {
    pub fn addresses(&self, deadline: Instant) -> Result<Vec<String>, CloudError> {
        let (region, keys) = (Metadata::region_unless(&self.region)?, self.keys.or_the_agents()?);
        let url = super::address(self.endpoint.as_ref(), "ec2", &region)?;
        let found = pages::all(&|next| {
            let body = self.question(next);
            let signed = Signed {
                service: "ec2",
                region: &region,
                method: "POST",
                url: &url,
                body_sha256: &sha256(&body),
                body_md5: "",
            };
            let mut call = Call::new("POST", url.clone(), deadline);
            call.headers = signed.headers(&keys, Timestamp::now());
            page(&call.with("content-type", FORM).send(Body::Text(&body))?, self.kind)
        });
        found.map_err(|error| error.during(format!("list the instances at {url}")))
    }

    fn question(&self, next: &str) -> String {
        let most = form(&[
            ("Action", "DescribeInstances"),
            ("Version", "2016-11-15"),
            ("MaxResults", "1000"),
            ("NextToken", next),
            ("Filter.1.Name", "instance-state-name"),
            ("Filter.1.Value.1", "running"),
            ("Filter.2.Name", &format!("tag:{}", self.tag_key)),
        ]);
        // A tag may have an empty value, which `form` would leave out.
        format!("{most}&Filter.2.Value.1={}", escaped(&self.tag_value))
    }
}

fn page(answer: &str, kind: AddressKind) -> Result<Page, CloudError> {
    let wanted: &[&str] = match kind {
        AddressKind::PrivateV4 => &["privateIpAddress"],
        AddressKind::PublicV4 => &["ipAddress"],
        AddressKind::PublicV6 => &["networkInterfaceSet", "item", "ipv6AddressesSet", "item", "ipv6Address"],
    };
    let mut page = Page::default();
    let root = xml::read(answer, &mut |path, text| match path {
        ["nextToken"] => page.next = text.trim().to_owned(),
        ["reservationSet", "item", "instancesSet", "item", rest @ ..] if rest == wanted => {
            page.items.push(text)
        }
        _ => {}
    });
    (root == Some("DescribeInstancesResponse"))
        .then_some(page)
        .ok_or(CloudError::Unreadable("a list of instances"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_kind_of_address_is_found_in_its_place() {
        let answer = "<DescribeInstancesResponse><reservationSet><item><instancesSet><item>\
            <privateIpAddress>10.0.0.1</privateIpAddress><ipAddress>192.0.2.1</ipAddress>\
            <networkInterfaceSet><item><privateIpAddress>10.0.0.2</privateIpAddress>\
            <ipv6AddressesSet><item><ipv6Address>2001:db8::1</ipv6Address></item></ipv6AddressesSet>\
            </item></networkInterfaceSet></item><item/></instancesSet></item></reservationSet>\
            </DescribeInstancesResponse>";
        let kinds = [AddressKind::PrivateV4, AddressKind::PublicV4, AddressKind::PublicV6];
        let found = kinds.map(|kind| page(answer, kind).unwrap().items.join(" "));
        assert_eq!(found, ["10.0.0.1", "192.0.2.1", "2001:db8::1"]);
    }
}
