//! Where spans go: to a collector over gRPC, to a file, or nowhere.

use super::{InitError, file::FileExporter};
use opentelemetry::KeyValue;
use opentelemetry::trace::TracerProvider;
use opentelemetry_sdk::Resource;
use opentelemetry_sdk::resource::{EnvResourceDetector, ResourceDetector};
use opentelemetry_sdk::trace::SdkTracerProvider;
use std::path::PathBuf;
use tracing::Subscriber;
use tracing_subscriber::filter::filter_fn;
use tracing_subscriber::layer::Layer;
use tracing_subscriber::registry::LookupSpan;

/// Names the file to which finished spans are appended.
const TRACE_FILE: &str = "DROVER_TRACE_FILE";

/// The provider that the environment asks for, or none. A collector that cannot be used is a warning: its variables
/// are often set for all programs of a machine.
pub(super) fn provider(
    instance: &str,
    warnings: &mut Vec<String>,
) -> Result<Option<SdkTracerProvider>, InitError> {
    let trace_file = variable(TRACE_FILE).map(PathBuf::from);
    let collector = collector_wanted().then(|| collector(warnings)).flatten();
    if trace_file.is_none() && collector.is_none() {
        return Ok(None);
    }
    let mut builder = SdkTracerProvider::builder().with_resource(resource(instance));
    if let Some(exporter) = collector {
        builder = builder.with_batch_exporter(exporter);
    }
    if let Some(path) = trace_file {
        let exporter = FileExporter::open(&path).map_err(|source| InitError::File { file: path, source })?;
        builder = builder.with_simple_exporter(exporter);
    }
    Ok(Some(builder.build()))
}

fn collector(warnings: &mut Vec<String>) -> Option<opentelemetry_otlp::SpanExporter> {
    let protocol =
        variable("OTEL_EXPORTER_OTLP_TRACES_PROTOCOL").or_else(|| variable("OTEL_EXPORTER_OTLP_PROTOCOL"));
    if let Some(protocol) = protocol.filter(|protocol| protocol != "grpc") {
        warnings.push(format!(
            "the OTLP protocol {protocol} is not supported; Drover sends spans over gRPC only"
        ));
    }
    let built = tokio::runtime::Handle::try_current().map_err(|error| error.to_string()).and_then(|_| {
        opentelemetry_otlp::SpanExporter::builder().with_tonic().build().map_err(|error| error.to_string())
    });
    let advice =
        "no spans are sent; Drover needs an OTLP endpoint for gRPC without TLS, such as http://host:4317";
    built.map_err(|error| warnings.push(format!("{advice}: {error}"))).ok()
}

/// The standard variables: an endpoint, or the exporter by name; `OTEL_SDK_DISABLED` and the name `none` win.
fn collector_wanted() -> bool {
    if variable("OTEL_SDK_DISABLED").is_some_and(|v| v.eq_ignore_ascii_case("true")) {
        return false;
    }
    match variable("OTEL_TRACES_EXPORTER").as_deref() {
        Some("none") => false,
        Some(names) if names.split(',').any(|n| n.trim() == "otlp") => true,
        _ => {
            variable("OTEL_EXPORTER_OTLP_ENDPOINT").is_some()
                || variable("OTEL_EXPORTER_OTLP_TRACES_ENDPOINT").is_some()
        }
    }
}

fn variable(name: &str) -> Option<String> {
    std::env::var(name).ok().filter(|value| !value.is_empty())
}

fn resource(instance: &str) -> Resource {
    let named =
        || EnvResourceDetector::new().detect().get(&"service.name".into()).map(|name| name.to_string());
    let service = variable("OTEL_SERVICE_NAME").or_else(named).unwrap_or_else(|| "drover".to_owned());
    Resource::builder()
        .with_service_name(service)
        .with_attributes([
            KeyValue::new("service.instance.id", instance.to_owned()),
            KeyValue::new("service.version", crate::version::DROVER_VERSION),
        ])
        .build()
}

/// The layer that turns spans at INFO and above into OpenTelemetry's. The exporter's own libraries are left out, or
/// sending a span would make spans to send.
pub(super) fn span_layer<S>(provider: &SdkTracerProvider) -> Box<dyn Layer<S> + Send + Sync>
where
    S: Subscriber + for<'span> LookupSpan<'span> + Send + Sync + 'static,
{
    const LIBRARIES: &[&str] =
        &["h2", "hyper", "tonic", "tower", "reqwest", "opentelemetry", "openraft", "sled"];
    let ours = filter_fn(|metadata| {
        let root = metadata.target().split("::").next().unwrap_or("");
        *metadata.level() <= tracing::Level::INFO && !LIBRARIES.iter().any(|l| root.starts_with(l))
    });
    tracing_opentelemetry::layer().with_tracer(provider.tracer("drover")).with_filter(ours).boxed()
}
