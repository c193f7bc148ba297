//! Checks a provider's token against an auth method: signature, algorithm, audience, times and issuer.
//!
//! The messages are Nomad's. They tell nothing about the method to a caller without a validly signed token.

use api::acl::AuthMethodConfig;
use api::time::OptionalDuration;
use jsonwebtoken::DecodingKey;
use serde_json::{Map, Value};

use crate::keys::jwt::{Claims, Jwt};

/// The default of `ClockSkewLeeway`, seconds.
const CLOCK_SKEW: i64 = 60;
/// The default lifetime of a token that names only its start or only its end, seconds.
const LEEWAY: i64 = 150;

/// `now` is in seconds since 1970.
pub(super) fn verify(
    text: &str,
    keys: &[DecodingKey],
    config: &AuthMethodConfig,
    now: i64,
) -> Result<Claims, String> {
    let claims = signed_claims(text, keys, config)
        .and_then(|claims| check_times(&claims, config, now).map(|()| claims));
    let claims = claims.map_err(|why| format!("unable to verify signature of JWT token: {why}"))?;
    let issuer = claims.text("iss");
    if !config.bound_issuer.is_empty() && !config.bound_issuer.iter().any(|bound| bound == issuer) {
        return Err(format!("invalid JWT issuer: {issuer}"));
    }
    Ok(claims)
}

/// The claims in an answer of the user info endpoint: JSON, or a token that the provider has signed
/// (OpenID Connect Core, 5.3.2).
pub(super) fn user_info(
    answer: &[u8],
    keys: &[DecodingKey],
    id_token: &Claims,
) -> Result<Map<String, Value>, String> {
    let text = String::from_utf8_lossy(answer);
    let Some(jwt) = Jwt::parse(text.trim()) else {
        return serde_json::from_slice(answer).map_err(|error| error.to_string());
    };
    let claims =
        keys.iter().find_map(|key| jwt.verify(key)).ok_or("no known key has signed the user info")?;
    if !["", id_token.text("iss")].contains(&claims.text("iss")) {
        return Err("the user info has another issuer".to_owned());
    }
    Ok(claims.0.as_object().cloned().unwrap_or_default())
}

fn signed_claims(
    text: &str,
    keys: &[DecodingKey],
    config: &AuthMethodConfig,
) -> Result<Claims, &'static str> {
    let jwt = Jwt::parse(text).ok_or(
        "error verifying token signature: go-jose/go-jose: compact JWS format must have three parts",
    )?;
    let claims = keys.iter().find_map(|key| jwt.verify(key));
    let claims = claims
        .ok_or("error verifying token signature: no known key successfully validated the token signature")?;
    let by_default = config.signing_algs.is_empty() && jwt.algorithm() == "RS256";
    if !by_default && !config.signing_algs.iter().any(|name| name == jwt.algorithm()) {
        return Err("invalid algorithm (alg) header parameter: token signed with unexpected algorithm");
    }
    if !config.bound_audiences.is_empty() && !config.bound_audiences.iter().any(|bound| claims.is_for(bound))
    {
        return Err("invalid audience (aud) claim: audience claim does not match any expected audience");
    }
    Ok(claims)
}

fn check_times(claims: &Claims, config: &AuthMethodConfig, now: i64) -> Result<(), &'static str> {
    // A negative setting switches a leeway off.
    let seconds =
        |set: OptionalDuration, default| if set.0 == 0 { default } else { set.0.max(0) / 1_000_000_000 };
    let [issued, start, end] = ["iat", "nbf", "exp"].map(|name| claims.time(name));
    let end =
        end.or_else(|| Some(issued.max(start)?.saturating_add(seconds(config.expiration_leeway, LEEWAY))));
    let end = end.ok_or("no issued at (iat), not before (nbf), or expiration time (exp) claims in token")?;
    let start = start.or(issued).unwrap_or(end.saturating_sub(seconds(config.not_before_leeway, LEEWAY)));
    let skew = seconds(config.clock_skew_leeway, CLOCK_SKEW);
    if start > now + skew {
        Err("invalid not before (nbf) claim: token not yet valid")
    } else if end < now - skew {
        Err("invalid expiration time (exp) claim: token is expired")
    } else if issued > Some(now + skew) {
        Err("invalid issued at (iat) claim: token issued in the future")
    } else {
        Ok(())
    }
}
