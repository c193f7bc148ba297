//! The `shape!` macro, which defines an API type, its JSON names and its schema from one list of fields.
//!
//! Fields are sorted by JSON name, because Nomad's encoder sorts them. A field marked `= empty` is omitted when empty.
//! A field written `A as B` has the Rust type `A` and the schema of `B`.

use std::collections::BTreeMap;

macro_rules! shape {
    ($($(#[$doc:meta])* $name:ident { $($wire:literal $field:ident: $ty:ty $(as $shown:ty)? $(= $omit:ident)?),* $(,)? })+) => {
        $(
            $(#[$doc])*
            #[derive(Debug, Clone, Default, PartialEq, serde::Serialize, serde::Deserialize)]
            #[serde(default)]
            pub struct $name {
                $(
                    #[doc = concat!("`", $wire, "` of the documented object.")]
                    #[serde(rename = $wire)]
                    $(
                        #[doc = concat!("Left out while ", stringify!($omit), ".")]
                        #[serde(skip_serializing_if = "crate::shape::Blank::blank")]
                    )?
                    pub $field: $ty,
                )*
            }
            impl model::openapi_schema::Described for $name {
                fn schema(registry: &mut model::openapi_schema::SchemaRegistry) -> serde_json::Value {
                    registry.object(concat!(module_path!(), "::", stringify!($name)), |_registry, _fields| {
                        $(_fields.add(
                            $wire,
                            crate::shape::schema_of!(_registry, $ty $(, $shown)?),
                            crate::shape::always!($($omit)?),
                        );)*
                    })
                }
            }
        )+
    };
}
pub(crate) use shape;

/// The schema of a field, using its `as` type if it has one.
macro_rules! schema_of {
    ($registry:ident, $ty:ty) => {
        <$ty as model::openapi_schema::Described>::schema($registry)
    };
    ($registry:ident, $ty:ty, $shown:ty) => {
        <$shown as model::openapi_schema::Described>::schema($registry)
    };
}
pub(crate) use schema_of;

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

impl<K, V> Blank for BTreeMap<K, V> {
    fn blank(&self) -> bool {
        self.is_empty()
    }
}
