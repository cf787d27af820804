//! Refreshing an ExternalSecret and renewing a Certificate, each until its controller has answered.

use serde_json::{Value, json};

use super::Session;
use crate::{
    common::{lines::flat, pty::Screen},
    support::secret_sources::{CERTIFICATES, EXTERNAL_SECRETS, certificate, external_secret},
};

const REFRESH: &str = "refresh from the store";
const RENEW: &str = "renew the certificate";

fn with_spec(mut object: Value, field: &str, value: Value) -> Value {
    object["spec"][field] = value;
    object
}

/// Confirms an action whose dialog shows these texts.
fn confirm(screen: &mut Screen, entry: &str, expected: &[&str]) {
    screen.choose(entry);
    screen.show_details();
    let dialog = flat(&screen.read_dialog().replace('│', " "));
    for text in expected {
        assert!(dialog.contains(text), "{text}: {dialog}");
    }
    screen.proceed();
}

#[test]
fn a_refresh_and_a_renewal_end_with_the_answer_of_their_controller() {
    let mut session = Session::open("");
    let missing = json!([{"secretKey": "DSN", "remoteRef": {"key": "missing/database"}}]);
    let generated = json!([{"sourceRef": {"generatorRef": {"kind": "Password", "name": "long"}}}]);
    let never = |name| with_spec(external_secret(name), "refreshInterval", json!("0s"));
    for object in [
        with_spec(never("wiki"), "refreshPolicy", json!("OnChange")),
        never("frozen"),
        with_spec(
            external_secret("once"),
            "refreshPolicy",
            json!("CreatedOnce"),
        ),
        with_spec(external_secret("lost"), "data", missing),
        with_spec(external_secret("random"), "dataFrom", generated),
    ] {
        session.create(EXTERNAL_SECRETS, object);
    }
    let other_issuer = json!({"kind": "Issuer", "name": "absent"});
    for object in [
        certificate("shop"),
        with_spec(certificate("printer"), "dnsNames", json!(["printer.lan"])),
        with_spec(certificate("stuck"), "issuerRef", other_issuer),
    ] {
        session.create(CERTIFICATES, object);
    }
    let screen = &mut session.screen;
    screen.resize(50, 200);
    screen.break_glass("rotated in the vault");

    screen.row("externalsecrets", "lost");
    confirm(screen, REFRESH, &["annotate externalsecret lost -n media"]);
    screen.wait_tray("lost was not refreshed: could not get secret data");
    screen.row("externalsecrets", "wiki");
    confirm(screen, REFRESH, &["overwrite those in Secret wiki-env"]);
    screen.wait_tray("done: ExternalSecret wiki was refreshed");
    screen.row("externalsecrets", "random");
    screen.choose(REFRESH);
    screen.wait("Type \"random\"");
    screen.close("A generator makes new values");
    for (name, reason) in [
        ("frozen", "its refreshInterval is 0"),
        ("once", "its refreshPolicy is CreatedOnce"),
    ] {
        screen.row("externalsecrets", name);
        screen.choose(REFRESH);
        screen.close(reason);
    }

    screen.row("certificates", "shop");
    let expected = ["cmctl renew shop -n media", "The private key stays"];
    confirm(screen, RENEW, &expected);
    screen.wait_tray("done: Certificate shop was issued as revision 4, and is valid until");
    screen.row("certificates", "printer");
    confirm(screen, RENEW, &["Secret printer-tls"]);
    screen.wait_tray("failed: cert/media/printer: Certificate printer was not issued");
    screen.row("certificates", "stuck");
    confirm(screen, RENEW, &["whether Issuer absent is ready"]);
    screen.wait_tray("Certificate stuck is being issued");
    screen.choose(RENEW);
    screen.close("it is already being issued");

    let stuck = session.get(&format!("{CERTIFICATES}/stuck")).unwrap();
    let conditions = &stuck["status"]["conditions"];
    assert_eq!(conditions[0]["type"], "Ready");
    assert_eq!(conditions[1]["reason"], "ManuallyTriggered");
    assert_eq!(conditions[1]["observedGeneration"], 1);
    let is_annotated = |object: &&Value| !object["metadata"]["annotations"]["force-sync"].is_null();
    let all = session.list(EXTERNAL_SECRETS);
    let annotated = all.iter().filter(is_annotated);
    let names: Vec<&Value> = annotated.map(|it| &it["metadata"]["name"]).collect();
    assert_eq!(names, ["lost", "wiki"]);
    assert!(session.journal().contains("rejectedIdentifier"));
}
