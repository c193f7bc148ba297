//! The configuration as `/v1/agent/self` shows it.

use serde_json::Value;

use super::Config;

impl Config {
    /// Fields that are secrets leave themselves out. Any other may have a URL with a login or a token.
    pub fn shown(&self) -> Value {
        let mut shown = serde_json::to_value(self).unwrap_or_default();
        hide_in_urls(&mut shown);
        shown
    }
}

fn hide_in_urls(value: &mut Value) {
    match value {
        Value::String(text) if text.contains("://") => *text = gotext::without_url_secrets(text),
        Value::Array(items) => items.iter_mut().for_each(hide_in_urls),
        // A node's metadata is for jobs to read.
        Value::Object(fields) => {
            fields.iter_mut().filter(|(name, _)| *name != "Meta").for_each(|(_, field)| hide_in_urls(field));
        }
        _ => {}
    }
}

#[cfg(test)]
mod tests {
    #[test]
    fn no_address_shows_its_password() {
        let text = r#"
            vault { address = "https://ada:SECRET@vault.example" }
            server { autoscaling { prometheus_address = "http://ada:SECRET@prometheus.example" } }
            client { meta { page = "https://example.org/?page=2" } }
        "#;
        let shown = crate::parse(text, "agent.hcl".as_ref()).unwrap().shown().to_string();
        assert!(!shown.contains("SECRET") && shown.contains("?page=2"), "{shown}");
        assert!(
            shown.contains("<redacted>@vault.example") && shown.contains("<redacted>@prometheus.example")
        );
    }
}
