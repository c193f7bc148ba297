//! Serves the book that the packages install beside the binary, below `/ui/manual`.

use app::requests::message::Response;
use http::StatusCode;

/// From the directory above the binary's.
const BOOK: &str = "share/doc/drover/book";
/// The book has inline scripts. They can neither call the API nor reach another page with the viewer's session.
const POLICY: &str = "default-src 'self' 'unsafe-inline' data:; connect-src 'none'; frame-src 'none'; \
    object-src 'none'; form-action 'none'; frame-ancestors 'none'";
const TYPES: [(&str, &str); 7] = [
    ("html", "text/html; charset=utf-8"),
    ("css", "text/css"),
    ("js", "text/javascript"),
    ("svg", "image/svg+xml"),
    ("png", "image/png"),
    ("webp", "image/webp"),
    ("woff2", "font/woff2"),
];

/// `None` if the book is not installed, or has no such file.
pub(super) async fn file(segments: &[&str]) -> Option<Response> {
    let is_name = |segment: &&str| !segment.starts_with('.') && !segment.is_empty() && !segment.contains('/');
    let path = segments.iter().all(is_name).then(|| segments.join("/"))?;
    let bytes = tokio::fs::read(std::env::current_exe().ok()?.parent()?.parent()?.join(BOOK).join(&path))
        .await
        .ok()?;
    let kind = TYPES.iter().find(|(ending, _)| path.rsplit('.').next() == Some(ending));
    let response = Response::typed(
        StatusCode::OK,
        kind.map_or("text/plain; charset=utf-8", |(_, kind)| kind),
        bytes.into(),
    );
    Some(
        response
            .with_header("content-security-policy", POLICY)
            .with_header("cross-origin-opener-policy", "same-origin")
            .with_header("x-content-type-options", "nosniff"),
    )
}
