//! Signs a request in version 4 of AWS's scheme. The signature is in headers, so that no URL holds a credential.

use jiff::Timestamp;
use ring::{digest, hmac};
use sorting::SliceOrder;
use url::{Position, Url};

use super::Keys;

const ALGORITHM: &str = "AWS4-HMAC-SHA256";

/// What a signature covers.
pub(super) struct Signed<'a> {
    pub(super) service: &'a str,
    pub(super) region: &'a str,
    pub(super) method: &'a str,
    /// Its path and query must be escaped as `http::escaped` does it.
    pub(super) url: &'a Url,
    /// The service refuses a body that has another hash.
    pub(super) body_sha256: &'a [u8],
    /// In Base64. Empty for a request without the header `Content-MD5`.
    pub(super) body_md5: &'a str,
}

impl Signed<'_> {
    /// The headers to add to the request.
    pub(super) fn headers(&self, keys: &Keys, now: Timestamp) -> Vec<(&'static str, String)> {
        let (day, time) = (now.strftime("%Y%m%d").to_string(), now.strftime("%Y%m%dT%H%M%SZ").to_string());
        // They are in the order of their names.
        let mut headers = vec![
            ("content-md5", self.body_md5.to_owned()),
            ("host", self.url[Position::BeforeHost..Position::AfterPort].to_owned()),
            ("x-amz-content-sha256", hex::encode(self.body_sha256)),
            ("x-amz-date", time.clone()),
            ("x-amz-security-token", keys.session_token.clone()),
        ];
        headers.retain(|(_, value)| !value.is_empty());
        let names = headers.iter().map(|(name, _)| *name).collect::<Vec<_>>().join(";");
        let lines: String = headers.iter().map(|(name, value)| format!("{name}:{value}\n")).collect();
        let request =
            [self.method, self.url.path(), &self.query(), &lines, &names, &hex::encode(self.body_sha256)]
                .join("\n");

        let parts = [day.as_str(), self.region, self.service, "aws4_request"];
        let scope = parts.join("/");
        let key = parts.iter().fold(format!("AWS4{}", keys.secret).into_bytes(), |key, part| mac(&key, part));
        let statement = format!("{ALGORITHM}\n{time}\n{scope}\n{}", hex::encode(sha256(&request)));
        let (id, signature) = (&keys.id, hex::encode(mac(&key, &statement)));
        let proof =
            format!("{ALGORITHM} Credential={id}/{scope}, SignedHeaders={names}, Signature={signature}");
        // The client sends the host by itself, and another one after a redirect.
        headers.retain(|(name, _)| *name != "host");
        headers.insert(0, ("authorization", proof));
        headers
    }

    fn query(&self) -> String {
        let mut pairs: Vec<&str> = self.url.query().unwrap_or_default().split('&').collect();
        pairs.order_by(|one, other| one.split_once('=').cmp(&other.split_once('=')));
        pairs.join("&")
    }
}

pub(super) fn sha256(text: &str) -> Vec<u8> {
    digest::digest(&digest::SHA256, text.as_bytes()).as_ref().to_vec()
}

fn mac(key: &[u8], text: &str) -> Vec<u8> {
    hmac::sign(&hmac::Key::new(hmac::HMAC_SHA256, key), text.as_bytes()).as_ref().to_vec()
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The expected signatures are botocore's, for the same requests.
    #[test]
    fn signatures_are_those_of_amazons_library() {
        for (service, method, url, body, token, expected) in [
            (
                "s3",
                "GET",
                "https://s3.test/b/?prefix=a%2F%20b&list-type=2",
                "",
                "",
                "03a379f6b0a1f0ec16b2523aaffa67d09d97868ecf3a6e691cc1e39febf8cc77",
            ),
            (
                "s3",
                "PUT",
                "http://s3.test:9000/b/a%20%C3%A9%2B",
                "state",
                "to+ken=",
                "7fdd6c829b06dc26ce3a86e0a2df32533fd31cb0833a4cc4c41f5f61057d7d8b",
            ),
            (
                "ec2",
                "POST",
                "https://ec2.test/",
                "Action=DescribeInstances",
                "token",
                "713895d52dd9198c7bd7e887bab8bc6b2f4b7b75c842f69b693fbe093dfcb958",
            ),
        ] {
            let keys = Keys { id: "ID".into(), secret: "secret/key".into(), session_token: token.into() };
            let (url, hash) = (url.parse().unwrap(), sha256(body));
            let signed =
                Signed { service, region: "eu-west-1", method, url: &url, body_sha256: &hash, body_md5: "" };
            let headers = signed.headers(&keys, "2027-01-15T08:00:00Z".parse().unwrap());
            assert_eq!(headers[0].1.split_once("Signature=").unwrap().1, expected, "{url}");
        }
    }
}
