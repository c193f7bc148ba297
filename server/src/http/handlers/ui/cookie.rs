//! The interface's cookies. Scripts cannot read them, and browsers send them only below `/ui`.

use base64::prelude::{BASE64_URL_SAFE_NO_PAD, Engine};
use ui::Interrupt;

use super::viewer::Viewer;
use crate::http::HttpApp;
use app::requests::message::{Request, Response};

const DAY_SECONDS: u32 = 86_400;
/// The viewer's token, sealed.
pub(super) const TOKEN: Cookie = Cookie { name: "drover-token", seconds: 30 * DAY_SECONDS };
/// A sign-in that is under way at an OIDC provider, sealed.
pub(super) const SIGN_IN: Cookie = Cookie { name: "drover-sign-in", seconds: 600 };
pub(super) const PREFERENCES: Cookie = Cookie { name: "drover-preferences", seconds: 365 * DAY_SECONDS };

pub(super) struct Cookie {
    name: &'static str,
    seconds: u32,
}

impl Cookie {
    pub(super) fn get<'a>(&self, request: &'a Request) -> Option<&'a str> {
        // Another program's cookie on this host may hold any bytes.
        let all = request.headers.get("cookie")?.as_bytes().split(|byte| *byte == b';');
        all.filter_map(|one| str::from_utf8(one).ok())
            .find_map(|one| one.trim().strip_prefix(self.name)?.strip_prefix('='))
    }

    /// A redirect that sets the cookie, or with an empty value removes it.
    pub(super) fn set(&self, viewer: &Viewer, value: &str, next: &str) -> Response {
        let (name, seconds) = (self.name, if value.is_empty() { 0 } else { self.seconds });
        let secure = if uses_https(viewer) { "; Secure" } else { "" };
        let cookie = format!("{name}={value}; Max-Age={seconds}; Path=/ui; HttpOnly; SameSite=Lax{secure}");
        super::redirect(next).with_header("set-cookie", cookie)
    }

    /// The same with the value encrypted by the cluster's root key, so that any server can open it.
    pub(super) async fn seal(&self, viewer: &Viewer, value: &str, next: &str) -> Result<Response, Interrupt> {
        let no_key = || Interrupt::Refused(503, "This server has no root key yet. Try again.".to_owned());
        let key = viewer.app.keys().active_key().await.map_err(|_| no_key())?;
        let sealed = key.seal(&viewer.app.mint, value.as_bytes(), self.name.as_bytes()).ok_or_else(no_key)?;
        Ok(self.set(viewer, &format!("{}.{}", key.public().id, BASE64_URL_SAFE_NO_PAD.encode(sealed)), next))
    }

    /// The value of a sealed cookie; `None` if it is missing, altered or from another cluster.
    pub(super) async fn open(&self, app: &HttpApp, request: &Request) -> Option<String> {
        let (key_id, sealed) = self.get(request)?.split_once('.')?;
        app.state().trusted_root_keys().find(|key| key.id == key_id)?;
        let sealed = BASE64_URL_SAFE_NO_PAD.decode(sealed).ok()?;
        String::from_utf8(app.keys().key(key_id).await?.open(&sealed, self.name.as_bytes())?).ok()
    }
}

/// True if the browser reaches the interface over TLS, ours or that of a reverse proxy.
pub(super) fn uses_https(viewer: &Viewer) -> bool {
    let told = ["origin", "x-forwarded-proto"].into_iter().find_map(|name| viewer.request.headers.get(name));
    let own = || viewer.app.http_options.transport.has_tls(transport::Port::Http);
    told.map_or_else(own, |value| value.as_bytes().starts_with(b"https"))
}
