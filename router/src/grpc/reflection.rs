//! gRPC reflection, from which tools discover the public services and messages. Internal services are not included.

use hansard_proto::pool;
use tonic::service::Routes;
use tonic_reflection::server::Builder;

/// Adds gRPC reflection, in both the current version and the one that older tools use.
pub(super) fn add_to(routes: Routes) -> Routes {
    let public = pool::public();
    let builder = || {
        Builder::configure()
            .register_encoded_file_descriptor_set(&public)
            .register_encoded_file_descriptor_set(tonic_health::pb::FILE_DESCRIPTOR_SET)
    };
    let valid = "the descriptors are generated";
    routes.add_service(builder().build_v1().expect(valid)).add_service(builder().build_v1alpha().expect(valid))
}
