//! The `shape!` macro, which defines an API type, its JSON names and its schema from one list of fields.
//!
//! Fields are sorted by JSON name, because Nomad's encoder sorts them. A field marked `= empty` is omitted when empty.
//! A field written `A as B` has the Rust type `A` and the schema of `B`. [`model::describe`] says what the comments
//! do, and `as` and `like` after the name of a type.

use std::collections::BTreeMap;

macro_rules! shape {
    ($(
        $(#[doc = $doc:literal])* $name:ident $(as $public:literal)? $(like $like:ty)? {
            $($(#[doc = $about:literal])* $wire:literal $field:ident: $ty:ty $(as $shown:ty)? $(= $omit:ident)?),* $(,)?
        }
    )+) => {
        $(
            $(#[doc = $doc])*
            #[derive(Debug, Clone, Default, PartialEq, serde::Serialize, serde::Deserialize)]
            #[serde(default)]
            pub struct $name {
                $(
                    $(#[doc = $about])*
                    #[serde(rename = $wire)]
                    $(
                        #[doc = concat!("Left out while ", stringify!($omit), ".")]
                        #[serde(skip_serializing_if = "crate::shape::Blank::blank")]
                    )?
                    pub $field: $ty,
                )*
            }
            model::describe! {
                $(#[doc = $doc])* $name $(as $public)? $(like $like)? {
                    $(
                        $(#[doc = $about])*
                        $wire: crate::shape::shown!($ty $(, $shown)?) = crate::shape::always!($($omit)?),
                    )*
                }
            }
        )+
    };
}
pub(crate) use shape;

/// The type whose schema a field has: its `as` type if it has one.
macro_rules! shown {
    ($ty:ty) => {
        $ty
    };
    ($ty:ty, $shown:ty) => {
        $shown
    };
}
pub(crate) use shown;

/// Whether a field is present in every response.
macro_rules! always {
    () => {
        true
    };
    ($omit:ident) => {
        false
    };
}
pub(crate) use always;

/// Whether Nomad's encoder treats a value as empty.
pub(crate) trait Blank {
    fn blank(&self) -> bool;
}

impl Blank for String {
    fn blank(&self) -> bool {
        self.is_empty()
    }
}

impl<T: model::Named> Blank for model::Reported<T> {
    fn blank(&self) -> bool {
        self.as_str().is_empty()
    }
}

impl Blank for bool {
    fn blank(&self) -> bool {
        !*self
    }
}

impl Blank for i64 {
    fn blank(&self) -> bool {
        *self == 0
    }
}

impl Blank for u64 {
    fn blank(&self) -> bool {
        *self == 0
    }
}

impl<T> Blank for Option<T> {
    fn blank(&self) -> bool {
        self.is_none()
    }
}

impl<T> Blank for Vec<T> {
    fn blank(&self) -> bool {
        self.is_empty()
    }
}

impl<T> Blank for model::wire::List<T> {
    fn blank(&self) -> bool {
        self.is_empty()
    }
}

impl<K, V> Blank for BTreeMap<K, V> {
    fn blank(&self) -> bool {
        self.is_empty()
    }
}
