//! Declares the worker's feature levels in every call, so that the cluster's level does not rise beyond them.

use hansard_domain::level::NEWEST;
use hansard_proto::levels::{ANY_KIND, NEWEST_LEVEL};
use tonic::service::Interceptor;
use tonic::service::interceptor::InterceptedService;
use tonic::{Request, Status};

pub(crate) type Channel = InterceptedService<tonic::transport::Channel, DeclareLevels>;

#[derive(Clone, Copy)]
pub(crate) struct DeclareLevels {
    pub(crate) any_kind: bool,
}

impl Interceptor for DeclareLevels {
    fn call(&mut self, mut request: Request<()>) -> Result<Request<()>, Status> {
        request.metadata_mut().insert(NEWEST_LEVEL, NEWEST.into());
        if self.any_kind {
            request.metadata_mut().insert(ANY_KIND, 1.into());
        }
        Ok(request)
    }
}
