//! The macro that defines an action enum together with its encoding.

/// Defines an action enum whose variants are encoded as the concatenation of their fields.
macro_rules! action_enum {
    ($(#[$enum_doc:meta])* enum $enum:ident; $(
        $(#[$doc:meta])*
        $name:ident { $($(#[$field_doc:meta])* $field:ident: $type:ty,)* } makes $kind:ident;
    )*) => {
        $(#[$enum_doc])*
        #[derive(Clone, PartialEq, Eq, Debug)]
        pub enum $enum {
            $($(#[$doc])* $name { $($(#[$field_doc])* $field: $type,)* },)*
        }

        impl $enum {
            /// One example of each variant.
            pub const EXAMPLES: &'static [Self] = &[$(Self::$name { $($field: Field::EXAMPLE,)* },)*];

            /// Returns the kind of audit log entry that the action writes.
            pub const fn kind(&self) -> Kind {
                match self {
                    $(Self::$name { .. } => Kind::$kind,)*
                }
            }

            /// Whether any variant writes entries of this kind.
            pub(in crate::meta) fn makes(kind: Kind) -> bool {
                Self::EXAMPLES.iter().any(|action| action.kind() == kind)
            }

            /// Appends the canonical encoding of all fields.
            pub(in crate::meta) fn encode_to(&self, out: &mut Vec<u8>) {
                match self {
                    $(Self::$name { $($field,)* } => { $($field.put(out);)* })*
                }
            }

            /// Decodes the variant that writes entries of this kind.
            pub(in crate::meta) fn read(kind: Kind, r: &mut Reader<'_>) -> Result<Self, CodecError> {
                Ok(match kind {
                    $(Kind::$kind => Self::$name { $($field: Field::read(r)?,)* },)*
                    _ => return Err(r.malformed()),
                })
            }
        }
    };
}
pub(super) use action_enum;
