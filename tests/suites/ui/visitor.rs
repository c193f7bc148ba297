//! A browser without scripts: it follows links, posts forms and keeps one cookie. It can also open the sockets.

use std::collections::BTreeMap;

use futures::StreamExt;
use reqwest::{RequestBuilder, Url};
use tests::eventually::{TIMEOUT, eventually};
use tokio_tungstenite::tungstenite::client::IntoClientRequest;
use tokio_tungstenite::{MaybeTlsStream, WebSocketStream};

pub(crate) struct Visitor {
    http: reqwest::Client,
    site: String,
    pub(crate) cookie: String,
}

#[derive(Debug)]
pub(crate) struct Seen {
    pub(crate) status: u16,
    headers: reqwest::header::HeaderMap,
    pub(crate) text: String,
}

pub(crate) struct Socket(WebSocketStream<MaybeTlsStream<tokio::net::TcpStream>>);

impl Seen {
    pub(crate) fn header(&self, name: &str) -> &str {
        self.headers.get(name).map_or("", |value| value.to_str().unwrap())
    }

    /// Fails if a part of `site::HOSTILE` or a script's URL is in the page as markup.
    #[track_caller]
    pub(crate) fn has_no_foreign_markup(&self, path: &str) {
        let raw = ["<x-evil", "\"'", "href=\"javascript"].into_iter().find(|raw| self.text.contains(raw));
        assert_eq!(raw, None, "{path}: {}", self.text);
    }

    #[track_caller]
    pub(crate) fn is(&self, status: u16, text: &str) {
        assert!(
            self.status == status && self.text.contains(text),
            "expected {status} with {text:?}: {self:?}"
        );
    }
}

impl Visitor {
    pub(crate) fn at(site: String) -> Visitor {
        let http = reqwest::Client::builder().redirect(reqwest::redirect::Policy::none()).build().unwrap();
        Visitor { http, site, cookie: String::new() }
    }

    pub(crate) async fn get(&self, path: &str) -> Seen {
        self.send(self.http.get(format!("{}/ui/{path}", self.site))).await
    }

    /// Follows a redirect to an absolute URL.
    pub(crate) async fn follow(&self, redirect: &Seen) -> Seen {
        self.send(self.http.get(redirect.header("location"))).await
    }

    pub(crate) fn form(&self, path: &str, fields: &[(&str, &str)]) -> RequestBuilder {
        self.http.post(format!("{}/ui/{path}", self.site)).body(self.query(fields))
    }

    pub(crate) async fn post(&self, path: &str, fields: &[(&str, &str)]) -> Seen {
        self.send(self.form(path, fields)).await
    }

    pub(crate) async fn send(&self, request: RequestBuilder) -> Seen {
        let response = request.header("cookie", &self.cookie).send().await.unwrap();
        Seen {
            status: response.status().as_u16(),
            headers: response.headers().clone(),
            text: response.text().await.unwrap(),
        }
    }

    fn query(&self, fields: &[(&str, &str)]) -> String {
        Url::parse_with_params(&self.site, fields).unwrap().query().unwrap().to_owned()
    }

    pub(crate) async fn sees(&self, path: &str, text: &str) {
        eventually(text, || async {
            let asked = self.http.get(format!("{}/ui/{path}", self.site)).header("cookie", &self.cookie);
            let page = asked.send().await?.text().await?;
            anyhow::ensure!(page.contains(text), "{page}");
            Ok(())
        })
        .await;
    }

    /// These pages and all that their links and dialogs lead to, in their first order.
    pub(crate) async fn crawl(&self, mut open: Vec<String>) -> BTreeMap<String, Seen> {
        let links =
            regex::Regex::new(r#"<a [^>]*href="/ui/([^"]*)"|name="confirm" value="([^"]*)""#).unwrap();
        let mut pages = BTreeMap::new();
        while let Some(path) = open.pop() {
            if pages.contains_key(&path) || ["sort=", "/fs/"].iter().any(|part| path.contains(part)) {
                continue;
            }
            let seen = self.get(&path).await;
            open.extend(links.captures_iter(&seen.text).map(|found| match found.get(1) {
                Some(link) => link.as_str().replace("&amp;", "&"),
                None if path.contains('?') || (path.starts_with("jobs") && path.matches('/').count() > 1) => {
                    path.clone()
                }
                None => format!("{path}?confirm={}", &found[2]),
            }));
            pages.insert(path, seen);
        }
        pages
    }

    pub(crate) async fn socket(&self, name: &str, fields: &[(&str, &str)]) -> Socket {
        let url = format!("{}/ui/socket/{name}?{}", self.site.replacen("http", "ws", 1), self.query(fields));
        let mut request = url.into_client_request().unwrap();
        request.headers_mut().insert("cookie", self.cookie.parse().unwrap());
        Socket(tokio_tungstenite::connect_async(request).await.unwrap().0)
    }
}

impl Socket {
    /// Reads until a message or the reason for closing contains `text`, and returns all that was read.
    pub(crate) async fn until(&mut self, text: &str) -> String {
        let (mut all, deadline) = (String::new(), tokio::time::Instant::now() + TIMEOUT);
        while !all.contains(text) {
            match tokio::time::timeout_at(deadline, self.0.next()).await {
                Ok(Some(Ok(message))) if message.is_close() => all += &format!("closed: {message}"),
                Ok(Some(Ok(message))) => all += message.to_text().unwrap(),
                ended => panic!("no {text:?} before {ended:?} in {all}"),
            }
        }
        all
    }
}
