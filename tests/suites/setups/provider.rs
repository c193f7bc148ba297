//! A small OpenID provider that signs every visitor in, and insists on PKCE and on the client's secret.

use std::collections::BTreeMap;
use std::io::{BufRead, BufReader, Read, Write};
use std::net::{TcpListener, TcpStream};

use api::query::Params;
use base64::Engine;
use base64::engine::general_purpose::{STANDARD, URL_SAFE_NO_PAD};
use jsonwebtoken::{Algorithm, EncodingKey, Header};
use serde_json::{Value, json};
use sha2::{Digest, Sha256};

pub(crate) const CLIENT_SECRET: &str = "canary-of-the-provider";
/// The first test key of RFC 8032.
const PRIVATE_KEY: &str =
    "302e020100300506032b6570042204209d61b19deffd5a60ba844af492ec2cc44449c5697b326919703bac031cae7f60";
const PUBLIC_KEY: &str = "11qYAYKxCrfVS_7TyWQHOg7hcvPapiMlrwIaaPcHURo";

/// The choices that the standard leaves to a provider.
#[derive(Clone, Copy, PartialEq)]
pub(crate) enum Habits {
    /// The secret comes in the header, and the user info is JSON.
    Usual,
    /// The secret comes in the form, although discovery does not say so, and the user info is signed.
    Rare,
    /// An assertion comes in place of the secret. `/assertion` shows the last one, for the test to verify.
    Asserted,
}

/// Serves until the test ends. Returns the issuer's address.
pub(crate) fn start(habits: Habits) -> String {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let issuer = format!("http://{}", listener.local_addr().unwrap());
    let (own, mut logins) = (issuer.clone(), BTreeMap::new());
    std::thread::spawn(move || {
        listener.incoming().flatten().for_each(|stream| serve(&stream, &own, habits, &mut logins))
    });
    issuer
}

/// Signs claims that are valid for an hour, beginning so many seconds from now.
pub(crate) fn sign(mut claims: Value, from_now: i64) -> String {
    let start = runtime::Clock::system().now_ns() / 1_000_000_000 + from_now;
    (claims["iat"], claims["exp"]) = (start.into(), (start + 3_600).into());
    jsonwebtoken::encode(
        &Header::new(Algorithm::EdDSA),
        &claims,
        &EncodingKey::from_ed_der(&hex::decode(PRIVATE_KEY).unwrap()),
    )
    .unwrap()
}

fn serve(mut stream: &TcpStream, issuer: &str, habits: Habits, logins: &mut BTreeMap<String, Params>) {
    let mut reader = BufReader::new(stream);
    let head: Vec<_> =
        (&mut reader).lines().map(Result::unwrap).take_while(|line| !line.is_empty()).collect();
    let header = |name| head.iter().find_map(|line| line.strip_prefix(name)).unwrap_or_default();
    let mut form = String::new();
    reader.take(header("content-length: ").parse().unwrap_or(0)).read_to_string(&mut form).unwrap();
    let target = head[0].split(' ').nth(1).unwrap();
    let (path, query) = target.split_once('?').unwrap_or((target, &form));
    let (params, mut status) = (Params::parse(query), "200 OK".to_owned());
    let param = |name| params.get(name).unwrap_or_default();
    let has_secret = match habits {
        Habits::Usual => {
            header("authorization: Basic ") == STANDARD.encode(format!("drover:{CLIENT_SECRET}"))
        }
        Habits::Rare => param("client_secret") == CLIENT_SECRET,
        Habits::Asserted => {
            param("client_assertion_type") == "urn:ietf:params:oauth:client-assertion-type:jwt-bearer"
                && [param("client_secret"), header("authorization: ")] == ["", ""]
        }
    };
    let body = match path {
        "/.well-known/openid-configuration" => Some(json!({
            "issuer": issuer, "jwks_uri": format!("{issuer}/keys"), "userinfo_endpoint": format!("{issuer}/user"),
            "authorization_endpoint": format!("{issuer}/authorize"), "token_endpoint": format!("{issuer}/token"),
        })),
        "/keys" => {
            Some(json!({ "keys": [{ "kty": "new" }, { "kty": "OKP", "crv": "Ed25519", "x": PUBLIC_KEY }] }))
        }
        "/authorize" => {
            status = format!(
                "302 Found\r\nlocation: {}?code={}&state={}",
                param("redirect_uri"),
                param("nonce"),
                param("state")
            );
            logins.insert(param("nonce").to_owned(), params.clone());
            Some(Value::Null)
        }
        "/assertion" => logins.get("/token").map(|last| last.get("client_assertion").into()),
        "/token" if has_secret => {
            logins.insert(path.to_owned(), params.clone());
            let challenge = URL_SAFE_NO_PAD.encode(Sha256::digest(param("code_verifier")));
            let login =
                logins.remove(param("code")).filter(|login| login.get("code_challenge") == Some(&challenge));
            let claims = login.map(
                |login| json!({ "iss": issuer, "aud": "drover", "sub": "1", "nonce": login.get("nonce") }),
            );
            claims.map(|claims| json!({ "id_token": sign(claims, 0), "access_token": "access" }))
        }
        "/user" if header("authorization: ") == "Bearer access" => {
            let user = json!({ "sub": "1", "groups": ["dev"] });
            Some(if habits == Habits::Rare { sign(user, 0).into() } else { user })
        }
        _ => None,
    };
    let text = |body: Value| body.as_str().map_or_else(|| body.to_string(), str::to_owned);
    let (status, body) = body.map_or(("400 Bad Request", String::new()), |body| (&status, text(body)));
    let answer =
        format!("HTTP/1.1 {status}\r\nconnection: close\r\ncontent-length: {}\r\n\r\n{body}", body.len());
    stream.write_all(answer.as_bytes()).unwrap();
}
