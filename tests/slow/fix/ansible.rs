//! Proxmox VE guests and the Ansible files of a checkout.

use std::fs;

use redbutton::internal::domain::{Guest, GuestKind, PveState};
use serde_json::{Value, json};

use super::repository::Repository;
use crate::common::run::Run;

const HOSTS: &str = "all:
  children:
    containers:
      hosts:
        traefik:
          ansible_host: 172.16.100.10
          vmid: 210
          tshirt_size: medium
    machines:
      hosts:
        ipam:
          vmid: 215
          tshirt_size: medium
";

const SIZES: &str = "api_token: !vault |
  $ANSIBLE_VAULT;1.1;AES256
  6162
template_vmid: 230
vm_sizes:
  medium:
    cores: 2
    memory: 4096
    disk: 50
lxc_sizes:
  medium: {cores: 2, memory: 2048, disk: 20G}
";

/// An inventory with named sizes, and playbooks that select their hosts in several ways.
pub const PROJECT: [(&str, &str); 6] = [
    ("automation/inventory/hosts.yaml", HOSTS),
    ("automation/group_vars/all.yml", SIZES),
    ("automation/playbooks/any.yaml", "- hosts: '{{ target }}'\n"),
    (
        "automation/playbooks/others.yaml",
        "- hosts: all:!containers\n",
    ),
    (
        "automation/playbooks/proxy.yaml",
        "- hosts: localhost\n- name: Configure\n  hosts: traefik\n",
    ),
    (
        "automation/playbooks/pet.yaml",
        "- hosts: localhost\n  tasks:\n    - proxmox_kvm:\n        vmid: 230\n",
    ),
];

fn guest(id: u32, kind: GuestKind, name: &str, memory_mib: u64, disk_gib: u64) -> Guest {
    Guest {
        host: "pve".into(),
        node: "pve1".into(),
        id,
        kind,
        name: name.into(),
        status: "stopped".into(),
        memory_max: Some(memory_mib << 20),
        disk_max: Some(disk_gib << 30),
        config: vec![
            ("cores".into(), "2".into()),
            ("net0".into(), format!("name=eth0,ip=10.0.0.{id}/24").into()),
        ],
        ..Guest::default()
    }
}

fn deployed(files: &[(&str, &str)], guests: Vec<Guest>) -> Option<Repository> {
    let repository = Repository::with_files(files)?;
    let state = PveState {
        guests,
        ..PveState::default()
    };
    let capture = json!({"redbutton_capture": 1, "at": "2026-01-20T12:00:00Z",
        "identity": redbutton::internal::inventory::Inventory::new().identity, "proxmox": {"pve": state}});
    fs::write(repository.path("dump/capture.json"), capture.to_string()).unwrap();
    repository.dump(&[&json!({"apiVersion": "v1", "kind": "Namespace",
        "metadata": {"name": "default", "uid": "1"}})]);
    Some(repository)
}

/// Returns a line for each finding and each gap of the rules for guests.
fn check(files: &[(&str, &str)], guests: Vec<Guest>) -> Option<Vec<String>> {
    let repository = deployed(files, guests)?;
    let mut command = repository.redbutton();
    command.args(["policy", "-o", "json", "--dump"]);
    command.arg(repository.path("dump")).arg("--repo");
    let run = Run::of(command.arg(repository.checkout()));
    let report: Value = serde_json::from_str(&run.stdout).unwrap_or_else(|_| panic!("{run:?}"));
    let all = |key: &str| report[key].as_array().unwrap().iter();
    let findings = all("findings")
        .filter(|finding| finding["id"].as_str().unwrap().starts_with("guest-"))
        .map(|finding| &finding["evidence"][0]["quote"]);
    let gaps = all("not_judged")
        .filter(|gap| gap["rules"].to_string().contains("guest-size-differs"))
        .map(|gap| &gap["why"]);
    let lines = findings.chain(gaps);
    Some(lines.map(|line| line.as_str().unwrap().into()).collect())
}

#[test]
fn missing_guests_and_other_sizes_are_reported() {
    let guests = vec![
        guest(210, GuestKind::Lxc, "traefik", 2048, 19),
        guest(215, GuestKind::Qemu, "renamed", 8192, 50),
        // a clone has the name of an entry that stands for another guest
        guest(216, GuestKind::Lxc, "traefik", 2048, 20),
        Guest {
            template: true,
            ..guest(9000, GuestKind::Qemu, "base", 512, 2)
        },
    ];
    let Some(lines) = check(&PROJECT, guests) else {
        return;
    };
    assert_eq!(
        lines,
        [
            "no host in automation/inventory/hosts.yaml stands for 216 traefik",
            "memory of 215 renamed: 8192 Mi, but 4096 Mi in automation/group_vars/all.yml:8 (vm_sizes.medium.memory)",
        ]
    );
}

#[test]
fn variables_apply_in_the_order_of_ansible() {
    let files = [
        ("ansible.cfg", "[defaults]\ninventory = ./lab.ini\n"),
        (
            "lab.ini",
            "[web]\nweb[01:02].example.com\ndb ansible_host=10.0.0.3 memory=1G # by address\n\
             [apps:children]\nweb\n[web:vars]\nmemory=64\n",
        ),
        ("group_vars/apps.yml", "memory: 128\ncpu: host\n"),
        (
            "group_vars/web/main.yml",
            "small: 256\nmemory: '{{ small }}'\n",
        ),
        ("host_vars/web02.example.com.yml", "memory: 512\n"),
        ("roles/web/tests/inventory", "[test]\nstray\n"),
    ];
    let guests = [(1, "web01"), (2, "web02"), (3, "postgres"), (4, "stray")];
    let guests = guests.map(|(id, name)| guest(id, GuestKind::Lxc, name, 512, 8));
    let Some(lines) = check(&files, guests.into()) else {
        return;
    };
    assert_eq!(
        lines,
        [
            "no host in lab.ini stands for 4 stray",
            "memory of 1 web01: 512 Mi, but 256 Mi in group_vars/web/main.yml:2 (memory)",
            "memory of 3 postgres: 512 Mi, but 1024 Mi in lab.ini:3 (memory)",
        ]
    );
}

#[test]
fn what_only_ansible_can_read_is_not_checked() {
    for (file, text, expected) in [
        (
            "inventory/pve.yml",
            "plugin: community.proxmox.proxmox\n",
            "from the plugin",
        ),
        ("inventory/hosts.yml", "all:\n  hosts: [\n", "invalid YAML"),
        ("hosts", "[web]\nweb oops\n", "line 2: expected NAME=VALUE"),
        (
            "hosts",
            "[web]\nweb cores='{{ 1 + 1 }}'\n",
            "cores in hosts:2",
        ),
        ("hosts", "[web]\nweb size=huge\n", "size in hosts:2"),
        ("hosts", "10.0.0.9 printer\n", "no Ansible inventory"),
    ] {
        let guests = vec![guest(1, GuestKind::Lxc, "web", 512, 8)];
        let Some(lines) = check(&[(file, text)], guests) else {
            return;
        };
        assert!(
            matches!(&lines[..], [line] if line.contains(expected)),
            "{text}: {lines:?}"
        );
    }
}

#[test]
fn fix_names_the_entry_and_the_playbooks() {
    let guests = vec![Guest {
        onboot: Some(true),
        ..guest(215, GuestKind::Qemu, "nautobot", 8192, 50)
    }];
    let Some(repository) = deployed(&PROJECT, guests) else {
        return;
    };
    let run = repository.fix(&["qemu/215"]);
    let expected = "ipam in automation/inventory/hosts.yaml:11 (same VMID); playbooks \
        automation/playbooks/any.yaml:1 (with -e target=ipam), automation/playbooks/others.yaml:1";
    assert!(run.stderr.contains(expected), "{run:?}");
}

#[test]
fn settings_in_dictionaries_are_read_where_they_are_the_guests() {
    let hosts = "all:
  vars:
    fleet:
      keyed: {vmid: 4, memory: 128}
      other: {vmid: 9, memory: 64}
  hosts:
    wiki:
      ct_config: {vmid: 1, memory: 256}
    relay:
      ct_config: {vmid: 2, memory: 512}
      redis: {memory: 64}
    odd:
      box: {vmid: 3, ram: 1G}
    keyed:
    cache:
      clone_of: {vmid: 1, memory: 64}
    unclear:
      shape: {cores: 1, memory: 64}
";
    let names = ["wiki", "renamed", "box", "keyed", "cache", "unclear"];
    let guests = (1..).zip(names);
    let guests = guests.map(|(id, name)| guest(id, GuestKind::Lxc, name, 512, 8));
    let Some(lines) = check(&[("hosts.yml", hosts)], guests.collect()) else {
        return;
    };
    assert_eq!(
        lines,
        [
            "memory of 1 wiki: 512 Mi, but 256 Mi in hosts.yml:8 (ct_config.memory)",
            "memory of 3 box: 512 Mi, but 1024 Mi in hosts.yml:13 (box.ram)",
            "memory of 4 keyed: 512 Mi, but 128 Mi in hosts.yml:4 (fleet.keyed.memory)",
            "sizes are not known: the value of shape.cores in hosts.yml:18, the value of shape.memory in hosts.yml:18",
        ]
    );
}

#[test]
fn fix_names_the_finding_of_a_guest_in_the_given_checkout() {
    let guests = vec![
        guest(210, GuestKind::Lxc, "traefik", 2048, 20),
        guest(215, GuestKind::Qemu, "ipam", 8192, 50),
    ];
    let Some(repository) = deployed(&PROJECT, guests) else {
        return;
    };
    let run = repository.fix(&["qemu/215"]);
    for expected in [
        "ipam in automation/inventory/hosts.yaml:11",
        "guest-size-differs: memory of 215 ipam: 8192 Mi, but 4096 Mi in automation/group_vars/all.yml:8",
    ] {
        assert!(run.stderr.contains(expected), "{run:?}");
    }
    let run = repository.fix(&["lxc/210"]);
    assert!(run.stderr.contains("no policy finding"), "{run:?}");
}
