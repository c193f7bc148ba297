//! Why a context cannot be saved or used. No message quotes a token, or an argument that may be a misplaced one.

use crate::console::Failure;
use crate::http::HttpError;
use std::io;
use std::path::{Path, PathBuf};
use thiserror::Error;

#[derive(Debug, Error)]
pub enum ContextError {
    #[error("neither XDG_CONFIG_HOME nor HOME says where contexts are saved")]
    NoHome,
    #[error("a context's name has 1 to 64 letters, digits, '-', '_' or '.', and is not \"none\"")]
    InvalidName,
    #[error("there is no context {0:?}; see \"drover context list\"")]
    Unknown(String),
    #[error("no context is in use; name one of \"drover context list\"")]
    NoneInUse,
    #[error("the context {0:?} has another token, which would be lost; choose another name, or give -force")]
    Exists(String),
    #[error("cannot use {path}: {source}")]
    File { path: PathBuf, source: io::Error },
    #[error("{0} is damaged; remove that context and add it again")]
    Damaged(PathBuf),
    #[error("cannot read {path}: {source}")]
    Encoding { path: PathBuf, source: gotext::text_file::EncodingError },
    #[error(
        "the token of the context {name:?} is not sent with {setting}, because it could reach another cluster; \
         leave that out, or give a token with -token or NOMAD_TOKEN"
    )]
    Unverified { name: String, setting: &'static str },
    #[error("the address must be a host, a host with a port, or a URL; a token comes after it")]
    InvalidAddress,
    #[error("a CA can verify only an https:// address")]
    NotHttps,
    #[error("give either -ca-pin or -ca-cert")]
    PinAndFile,
    #[error("-ca-pin takes the 64 hexadecimal digits that \"drover cluster ca show\" prints")]
    InvalidPin,
    #[error(
        "no CA at {0} has this pin, so no token was sent; either that is another cluster's address, or the CA was \
         replaced and \"drover cluster ca show\" prints the new pin"
    )]
    OtherCa(String),
    #[error(
        "cannot get the cluster's CA: {0}\nA cluster with its own certificates needs -ca-cert in place of -ca-pin."
    )]
    NoCa(HttpError),
    #[error("the cluster does not accept the token: {0}")]
    Token(HttpError),
    #[error(transparent)]
    Certificate(#[from] transport::TlsError),
    #[error(transparent)]
    Secret(#[from] crate::secret::SecretError),
    #[error(transparent)]
    Http(#[from] HttpError),
}

impl ContextError {
    pub(crate) fn file(path: &Path) -> impl FnOnce(io::Error) -> ContextError {
        move |source| ContextError::File { path: path.to_owned(), source }
    }
}

impl From<ContextError> for Failure {
    fn from(error: ContextError) -> Failure {
        Failure::new(format!("Error: {error}"))
    }
}
