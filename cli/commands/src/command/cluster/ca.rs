//! `cluster ca`: show and replace the cluster's CA.

use api::machines::ClusterCa;
use serde_json::json;

use crate::args::{Format, General};
use crate::command::shared::{print_raw, raw};
use crate::console::{Console, Failure, client};
use crate::definition::{Arity, Command};
use crate::http::Whole;
use crate::{flags, output};

const AFTER_ROUTINE: &str =
    "The machines change to the new CA as they renew their certificates. Saved connections, join tokens and
machines that are switched off keep working.";
const AFTER_DISTRUST: &str =
    "The machines that run change to the new CA now, and all join tokens are revoked. Two steps are left:
  - Other callers still trust the former CA. On each workstation, run `drover context refresh -ca-pin PIN`
    with the pin above. Give Prometheus and browsers the output of `drover cluster ca show -pem`.
  - Save a backup. After a restore of an older one to new servers, each node would have to join again.";

flags! {
    #[derive(Debug)]
    struct CaShow {
        general: General,
        /// Print only the CAs' certificates, as a file for other tools
        pem: bool,
        format: Format,
    }
}

flags! {
    #[derive(Debug)]
    struct CaRotate {
        general: General,
        /// Stop trusting the former CAs at once, as after the theft of a server. Nodes reconnect, and tasks keep running
        distrust: bool,
        /// How long the machines' certificates last from now on. Default: as before
        certificate_lifetime: Option<String> = value("duration"),
    }
}

pub(super) fn command() -> Command {
    let commands = vec![
        Command::new("show", "Show the cluster's CA", show).example("-pem").arity(Arity::none()),
        Command::new("rotate", "Replace the cluster's CA", rotate).example("-distrust").arity(Arity::none()),
    ];
    Command::group("ca", "Show or replace the CA that signs the machines' certificates", commands)
}

async fn show(args: &CaShow, console: Console) -> Result<u8, Failure> {
    let raw = raw(&args.format)?;
    let read = client(&args.general)?.get::<Whole<ClusterCa>>("/v1/cluster/ca", &[]).await;
    let (ca, _) = read.map_err(|error| Failure::because("Error reading the CA", &error))?;
    if let Some(raw) = &raw {
        return print_raw(console, raw, &ca);
    }
    console.line(if args.pem { ca.certificates.trim_end().to_owned() } else { summary(&ca) });
    Ok(0)
}

async fn rotate(args: &CaRotate, console: Console) -> Result<u8, Failure> {
    let lifetime = super::duration("certificate-lifetime", args.certificate_lifetime.as_deref())?;
    let body = json!({ "Distrust": args.distrust, "CertificateLifetime": lifetime });
    let rotated = client(&args.general)?.put::<_, ClusterCa>("/v1/cluster/ca/rotate", &[], &body).await;
    let (ca, _) = rotated.map_err(|error| Failure::because("Error replacing the CA", &error))?;
    console.line(format!(
        "{}\n\n{}",
        summary(&ca),
        if args.distrust { AFTER_DISTRUST } else { AFTER_ROUTINE }
    ));
    Ok(0)
}

fn summary(ca: &ClusterCa) -> String {
    output::key_values(&[
        ("Pin", &ca.pin),
        ("Expires", &output::absolute_text(Some(&ca.expires_at))),
        ("Certificate Lifetime", &ca.certificate_lifetime),
    ])
}
