//! Auth methods and binding rules.

use super::{go_time, table};
use crate::output::key_values;
use api::acl::{AuthMethod, AuthMethodConfig, AuthMethodStub, BindingRule, BindingRuleStub};
use model::go_duration::format as duration;
use model::wire::Dict;

pub fn auth_method(method: &AuthMethod) -> String {
    let head = key_values(&[
        ("Name", &method.name),
        ("Type", &method.kind),
        ("Locality", &method.token_locality),
        ("Max Token TTL", &duration(method.max_token_ttl.0)),
        ("Token Name Format", &method.token_name_format),
        ("Default", &method.default.to_string()),
        ("Create Index", &method.create_index.to_string()),
        ("Modify Index", &method.modify_index.to_string()),
    ]);
    format!("{head}\n\nAuth Method Config\n\n{}", method.config.as_ref().map(config).unwrap_or_default())
}

pub fn auth_methods(all: &[AuthMethodStub]) -> String {
    table(all, "No ACL auth methods found", ["Name", "Type", "Default"], |method| {
        [method.name.clone(), method.kind.clone(), method.default.to_string()]
    })
}

pub fn binding_rule(rule: &BindingRule) -> String {
    key_values(&[
        ("ID", &rule.id),
        ("Description", &rule.description),
        ("Auth Method", &rule.auth_method),
        ("Selector", &format!("{:?}", rule.selector)),
        ("Bind Type", &rule.bind_type),
        ("Bind Name", &rule.bind_name),
        ("Create Time", &go_time(&rule.create_time)),
        ("Modify Time", &go_time(&rule.modify_time)),
        ("Create Index", &rule.create_index.to_string()),
        ("Modify Index", &rule.modify_index.to_string()),
    ])
}

pub fn binding_rules(all: &[BindingRuleStub]) -> String {
    table(all, "No ACL binding rules found", ["ID", "Description", "Auth Method"], |rule| {
        [rule.id.clone(), rule.description.clone(), rule.auth_method.clone()]
    })
}

fn config(config: &AuthMethodConfig) -> String {
    let mappings = |all: &Dict| {
        Vec::from_iter(all.iter().map(|(claim, name)| format!("{{{claim}: {name}}}"))).join("; ")
    };
    key_values(&[
        ("JWT Validation Public Keys", &config.jwt_validation_pub_keys.join(",")),
        ("JWKS URL", &config.jwks_url),
        ("OIDC Discovery URL", &config.oidc_discovery_url),
        ("OIDC Client ID", &config.oidc_client_id),
        ("OIDC Client Secret", &config.oidc_client_secret),
        ("OIDC Enable PKCE", &config.oidc_enable_pkce.to_string()),
        ("OIDC Disable UserInfo", &config.oidc_disable_user_info.to_string()),
        ("OIDC Scopes", &config.oidc_scopes.join(",")),
        ("Bound audiences", &config.bound_audiences.join(",")),
        ("Bound issuer", &config.bound_issuer.join(",")),
        ("Allowed redirects URIs", &config.allowed_redirect_uris.join(",")),
        ("Discovery CA pem", &config.discovery_ca_pem.join(",")),
        ("JWKS CA cert", &config.jwks_ca_cert),
        ("Signing algorithms", &config.signing_algs.join(",")),
        ("Expiration Leeway", &duration(config.expiration_leeway.0)),
        ("NotBefore Leeway", &duration(config.not_before_leeway.0)),
        ("ClockSkew Leeway", &duration(config.clock_skew_leeway.0)),
        ("Claim mappings", &mappings(&config.claim_mappings)),
        ("List claim mappings", &mappings(&config.list_claim_mappings)),
    ])
}
