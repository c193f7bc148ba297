//! The addresses on which a gateway's listeners open.

use model::job::gateway::{BindAddress, Gateway, GatewayProxy};

#[test]
fn a_listener_opens_on_the_addresses_with_its_port() {
    let mut proxy = GatewayProxy::default();
    for (address, port) in [("127.0.0.1", 1), ("10.0.0.2", 2)] {
        proxy
            .envoy_gateway_bind_addresses
            .insert(address.into(), BindAddress { address: address.into(), port, ..BindAddress::default() });
    }
    let opened = |port, envoy_gateway_no_default_bind, usual: &str| {
        let gateway = Gateway {
            proxy: Some(GatewayProxy { envoy_gateway_no_default_bind, ..proxy.clone() }),
            ..Gateway::default()
        };
        format!("{:?}", gateway.bind_addresses(port, usual.parse().unwrap()))
    };
    assert_eq!(opened(1, true, "10.0.0.1"), "[127.0.0.1]");
    assert_eq!(opened(3, true, "10.0.0.1"), "[10.0.0.2, 127.0.0.1]");
    assert_eq!(opened(1, false, "10.0.0.1"), "[127.0.0.1, 10.0.0.1]");
    assert_eq!(opened(1, false, "0.0.0.0"), "[0.0.0.0]");
}
