//! Implements a gRPC service without `async_trait`.
//!
//! That macro gives each method bounds on lifetimes. Under those the compiler remembers nothing, and proves again for
//! each nested future that all of a server's state is `Send`. That would take a quarter of the time of the crate `server`.

/// What a method of a service returns.
pub type Reply<'a, T> = futures::future::BoxFuture<'a, Result<tonic::Response<T>, tonic::Status>>;

/// Inside the `impl` of a service, passes each call to the type's own `async fn` of the same name.
#[macro_export]
macro_rules! serve {
    ($service:ty: $($method:ident($request:ty) -> $response:ty;)*) => {$(
        fn $method<'own: 'call, 'call>(&'own self, request: tonic::Request<$request>) -> $crate::serve::Reply<'call, $response> {
            fn call(service: &$service, request: tonic::Request<$request>) -> $crate::serve::Reply<'_, $response> {
                Box::pin(service.$method(request))
            }
            call(self, request)
        }
    )*};
}
