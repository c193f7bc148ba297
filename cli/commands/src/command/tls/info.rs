//! `tls ca info` and `tls cert info`: show each certificate of a file.

use crate::console::{Console, Failure};
use crate::definition::{Arity, Command};
use crate::flags;
use crate::output;
use transport::certificate::{dns_name, ip_address};
use x509_parser::certificate::X509Certificate;

type Rows = Vec<[String; 2]>;

flags! {
    #[derive(Debug)]
    struct Info {
        file: String = argument(),
    }
}

pub(super) fn of_authority() -> Command {
    Command::new("info", "Show certificate authority information", authority)
        .usage("<CA file>")
        .example("nomad-agent-ca.pem")
        .arity(Arity::exactly(1, "This command takes one argument: <CA file>"))
}

pub(super) fn of_certificate() -> Command {
    Command::new("info", "Show certificate information", certificate)
        .usage("<certificate file>")
        .example("global-server-nomad.pem")
        .arity(Arity::exactly(1, "This command takes one argument: <certificate file>"))
}

async fn authority(args: &Info, console: Console) -> Result<u8, Failure> {
    show(&args.file, "CA", console, |parsed| {
        let constraints = parsed.name_constraints().ok().flatten();
        let permitted = constraints.iter().flat_map(|found| found.value.permitted_subtrees.iter().flatten());
        vec![list("Permitted DNS Domains", permitted.filter_map(|subtree| dns_name(&subtree.base)))]
    })
}

async fn certificate(args: &Info, console: Console) -> Result<u8, Failure> {
    show(&args.file, "certificate", console, |parsed| {
        let alternatives = parsed.subject_alternative_name().ok().flatten();
        let names = || alternatives.iter().flat_map(|found| &found.value.general_names);
        vec![
            list("DNS Names", names().filter_map(dns_name)),
            list("IP Addresses", names().filter_map(ip_address)),
        ]
    })
}

fn show(
    file: &str,
    noun: &str,
    console: Console,
    more: fn(&X509Certificate<'_>) -> Rows,
) -> Result<u8, Failure> {
    let failed = |error: String| Failure::new(format!("Error reading {noun} file: {error}"));
    let mut tables = Vec::new();
    for der in transport::pem::certificates(file).map_err(|error| failed(error.to_string()))? {
        let (_, parsed) =
            x509_parser::parse_x509_certificate(&der).map_err(|error| failed(format!("{file}: {error}")))?;
        let issuer = parsed.issuer().iter_common_name().find_map(|name| name.as_str().ok());
        let expiry = jiff::Timestamp::from_second(parsed.validity().not_after.timestamp())
            .unwrap_or(jiff::Timestamp::MAX);
        let mut rows = vec![
            row("Serial Number", &parsed.serial),
            row("Issuer CN", issuer.unwrap_or_default()),
            row("Common Name", parsed.subject()),
            row("Expiry Date", expiry.strftime("%F %T +0000 UTC")),
        ];
        rows.extend(more(&parsed));
        tables.push(output::list(&rows));
    }
    console.line(tables.join("\n\n"));
    Ok(0)
}

fn row(label: &str, value: impl ToString) -> [String; 2] {
    // A certificate's names must not control the terminal.
    [label.to_owned(), value.to_string().replace(char::is_control, "?")]
}

fn list(label: &str, values: impl Iterator<Item = String>) -> [String; 2] {
    row(label, format!("[{}]", values.collect::<Vec<_>>().join(" ")))
}
