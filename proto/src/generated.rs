//! The generated code. The modules mirror the protobuf packages, because the code uses relative paths between them.

#![allow(clippy::all, clippy::pedantic, missing_docs, unreachable_pub, rustdoc::all)]

pub mod google {
    pub mod rpc {
        include!(concat!(env!("OUT_DIR"), "/google.rpc.rs"));
    }
}

pub mod hansard {
    pub mod v1 {
        include!(concat!(env!("OUT_DIR"), "/hansard.v1.rs"));
    }

    pub mod cluster {
        pub mod v1 {
            include!(concat!(env!("OUT_DIR"), "/hansard.cluster.v1.rs"));
        }
    }
}

/// prost stops deriving `Eq` and `Hash` when a message gains a repeated message field, but released programs may rely
/// on them. The listed messages must contain no floats or maps, so that equal values have equal encodings.
macro_rules! restore_eq_and_hash {
    ($($message:ident),*) => {$(
        impl Eq for hansard::v1::$message {}

        impl std::hash::Hash for hansard::v1::$message {
            fn hash<H: std::hash::Hasher>(&self, state: &mut H) {
                std::hash::Hash::hash(&prost::Message::encode_to_vec(self), state);
            }
        }
    )*};
}

restore_eq_and_hash!(Event, Shard, Welcome);
