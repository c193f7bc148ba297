//! The static description of a JSON object, from which its schema and its page in the reference are made.

use serde_json::Value;

use super::SchemaRegistry;
use super::shared_fields::SHARED_FIELDS;

/// A JSON object with named fields.
#[derive(Debug)]
pub struct Object {
    /// The name of the schema. Generated clients call their classes by it, so it must not change.
    pub name: &'static str,
    /// Tells two types of one name apart. The document does not show it.
    pub rust_path: &'static str,
    pub about: &'static str,
    /// The object that describes the fields which have no description here.
    pub like: Option<&'static Object>,
    pub fields: &'static [Field],
}

/// One field of an [`Object`].
#[derive(Debug)]
pub struct Field {
    /// The name in JSON.
    pub name: &'static str,
    /// Empty if the field has no comment of its own.
    pub about: &'static str,
    pub schema: fn(&mut SchemaRegistry) -> Value,
    /// False if responses omit the field when it is empty.
    pub always: bool,
}

impl Object {
    /// What a field means: its own comment, else that of the object that this one is like, else the shared text.
    pub fn about_field(&self, name: &str) -> Option<&'static str> {
        let own = self.fields.iter().find(|field| field.name == name && !field.about.is_empty());
        match (own, self.like) {
            (Some(field), _) => Some(field.about.trim()),
            (None, Some(like)) => like.about_field(name),
            (None, None) => SHARED_FIELDS.iter().find(|(shared, _)| *shared == name).map(|(_, about)| *about),
        }
    }
}

/// Gives a type its schema. `wire!` and the `shape!` of the `api` crate call this.
///
/// The comments on the type and its fields become the descriptions in the OpenAPI document and in `docs/reference`,
/// so they speak to users, and call other fields by their JSON names. A field needs no comment if it is in
/// `shared_fields.rs`, or if the type is declared `like Other` and `Other` describes a field of that name.
///
/// The schema is named like the type. `as "Name"` gives it another name, where the type's own is clear only inside
/// its module or the type is renamed.
#[macro_export]
macro_rules! describe {
    (
        $(#[doc = $doc:literal])* $name:ident $(as $public:literal)? $(like $like:ty)? {
            $($(#[doc = $about:literal])* $wire:literal: $ty:ty = $always:expr,)*
        }
    ) => {
        impl $name {
            /// The name, fields and descriptions of this type's schema.
            pub const OBJECT: &'static $crate::openapi_schema::Object = &$crate::openapi_schema::Object {
                name: [$($public,)? stringify!($name)][0],
                rust_path: concat!(module_path!(), "::", stringify!($name)),
                about: concat!($($doc),*),
                like: [$(Some(<$like>::OBJECT),)? None][0],
                fields: &[$($crate::openapi_schema::Field {
                    name: $wire,
                    about: concat!($($about),*),
                    schema: <$ty as $crate::openapi_schema::Described>::schema,
                    always: $always,
                }),*],
            };
        }
        impl $crate::openapi_schema::Described for $name {
            fn schema(registry: &mut $crate::openapi_schema::SchemaRegistry) -> serde_json::Value {
                registry.object(Self::OBJECT)
            }
        }
    };
}
