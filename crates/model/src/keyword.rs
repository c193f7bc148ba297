//! Defines enums for fields that hold one of a few words. JSON and the codec both have the word itself.

/// Defines enums that keep an unknown word, because a user, an earlier release or another agent may have written it.
#[macro_export]
macro_rules! keywords {
    ($($(#[$doc:meta])* $name:ident { $($(#[$about:meta])* $variant:ident = $word:literal,)+ })+) => {$(
        $(#[$doc])*
        #[derive(Clone, Default, PartialEq, Eq, PartialOrd, Ord)]
        pub enum $name {
            /// The empty text.
            #[default]
            Unset,
            $($(#[$about])* $variant,)+
            /// Any other text. Only `From` makes this variant, so that it never holds a known word.
            Unknown(String),
        }

        impl $name {
            /// False for the empty text and for an unknown word.
            pub fn is_known(&self) -> bool {
                !matches!(self, Self::Unset | Self::Unknown(_))
            }

            /// Takes the default if no word is set.
            pub fn fill(&mut self, default: Self) {
                if *self == Self::Unset {
                    *self = default;
                }
            }

            /// The word in job files and in the API.
            pub fn as_str(&self) -> &str {
                match self {
                    Self::Unset => "",
                    $(Self::$variant => $word,)+
                    Self::Unknown(word) => word,
                }
            }
        }

        impl From<&str> for $name {
            fn from(word: &str) -> Self {
                match word {
                    "" => Self::Unset,
                    $($word => Self::$variant,)+
                    other => Self::Unknown(other.to_owned()),
                }
            }
        }

        /// The word in quotes, as messages show it.
        impl std::fmt::Debug for $name {
            fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
                std::fmt::Debug::fmt(self.as_str(), f)
            }
        }

        impl std::fmt::Display for $name {
            fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
                f.pad(self.as_str())
            }
        }

        impl serde::Serialize for $name {
            fn serialize<S: serde::Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
                serializer.serialize_str(self.as_str())
            }
        }

        impl<'de> serde::Deserialize<'de> for $name {
            fn deserialize<D: serde::Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
                <String as serde::Deserialize>::deserialize(deserializer).map(|word| word.as_str().into())
            }
        }

        impl $crate::openapi_schema::Described for $name {
            fn schema(registry: &mut $crate::openapi_schema::SchemaRegistry) -> serde_json::Value {
                <String as $crate::openapi_schema::Described>::schema(registry)
            }
        }
    )+};
}
