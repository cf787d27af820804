//! The command for each kind of guest, and what is left out of it.

use super::*;
use crate::text::shell_words;

fn config(text: &str) -> SshConfig {
    toml::from_str(text).unwrap()
}

fn vm(addresses: &[&str], settings: &[(&str, &str)]) -> Guest {
    let settings = settings.iter();
    Guest {
        host: "pve".into(),
        id: 215,
        kind: GuestKind::Qemu,
        name: "web".into(),
        addresses: Some(addresses.iter().map(|address| (*address).into()).collect()),
        config: settings
            .map(|(key, value)| ((*key).into(), (*value).into()))
            .collect(),
        ..Guest::default()
    }
}

fn line(text: &str, guest: &Guest) -> String {
    direct(&config(text), guest).map_or_else(|err| err.to_string(), |words| shell_words(&words))
}

#[test]
fn a_vm_is_reached_by_its_entry_or_else_by_its_first_remote_address() {
    let reported = [
        "::1",
        "127.0.0.1",
        "169.254.7.7",
        "2001:db8::5",
        "192.0.2.5",
    ];
    assert_eq!(line("", &vm(&reported, &[])), "ssh -t -- 192.0.2.5");
    assert_eq!(line("", &vm(&reported[..4], &[])), "ssh -t -- 2001:db8::5");
    let cloud_init = [("ciuser", "debian"), ("ipconfig0", "ip=192.0.2.6/24")];
    let guest = vm(&[], &cloud_init);
    for (text, expected) in [
        ("", "ssh -t -l debian -- 192.0.2.6"),
        ("guest-user = 'me'", "ssh -t -l me -- 192.0.2.6"),
        ("guests = { web = 'a' }", "ssh -t -l debian -- a"),
        ("guests = { web = 'a', 215 = 'me@b' }", "ssh -t -l me -- b"),
        (
            "guests = { 215 = 'b', 'pve/215' = 'c', 'other/215' = 'd' }",
            "ssh -t -l debian -- c",
        ),
    ] {
        assert_eq!(line(text, &guest), expected, "{text}");
    }
}

#[test]
fn text_from_the_server_is_no_option_and_no_shell_code() {
    let texts = ["-oUser=x", "192.0.2.5; id", "$(id)", "a b", "`id`", ""];
    let mut guest = vm(&texts, &[("ipconfig0", "ip=-v/24")]);
    assert!(line("", &guest).starts_with("no address of 215 web is known"));
    for text in texts {
        let refused = line("", &vm(&["192.0.2.5"], &[("ciuser", text)]));
        assert!(refused.contains("is not a plain name"), "{refused}");
        (guest.name, guest.node) = (text.into(), text.into());
        let words = through_host(&SshConfig::default(), &guest, "pve1");
        assert_eq!(words.join(" "), "ssh -t -l root -- pve1 pct enter 215");
    }
    let mut guest = vm(&["::ffff:127.0.0.1", "0.0.0.0"], &[]);
    guest.name = "216".into();
    assert!(line("guests = { 216 = 'a' }", &guest).starts_with("no address"));
}

#[test]
fn a_user_other_than_root_enters_a_container_with_sudo() {
    let config = config("host-user = 'me'\noptions = ['-J', 'bastion']");
    let line = |destination| through_host(&config, &vm(&[], &[]), destination).join(" ");
    assert_eq!(line("a"), "ssh -J bastion -t -l me -- a sudo pct enter 215");
    assert_eq!(
        line("root@a"),
        "ssh -J bastion -t -l root -- a pct enter 215"
    );
}

#[test]
fn only_a_url_with_the_port_of_the_api_names_the_host() {
    assert_eq!(api_host("https://pve.example:8006").unwrap(), "pve.example");
    assert_eq!(
        api_host("https://[2001:db8::1]:8006").unwrap(),
        "2001:db8::1"
    );
    assert_eq!(api_host("https://proxy.example"), None);
}
