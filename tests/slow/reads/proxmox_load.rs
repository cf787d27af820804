//! What the commands ask of a Proxmox VE host, and how they cope with a busy one.

use super::{
    HealthyLab,
    proxmox_alone::{expect, home},
};

#[test]
fn a_healthy_host_that_drops_requests_is_read_in_full() {
    let lab = HealthyLab::start();
    lab.control("POST", "proxmox/host/busy");
    let home = home(&lab);
    for _ in 0..20 {
        expect(home.path(), "diagnose", 0, "No incidents");
    }
}

#[test]
fn disks_and_updates_are_read_only_where_they_are_shown() {
    let lab = HealthyLab::start();
    lab.control("POST", "proxmox/host/updates");
    let without_smart = home(&lab);
    let home = home(&lab);
    let were_read = || {
        ["disks/list", "/apt/"].map(|path| lab.control("GET", "proxmox/requests").contains(path))
    };
    for line in [
        "diagnose lxc/210",
        "run --explain --impact -- pct stop 210",
        "doctor",
        "timeline",
    ] {
        expect(home.path(), line, 0, "");
    }
    assert_eq!(were_read(), [false, false]);

    let config = without_smart.path().join("config.toml");
    std::fs::write(
        &config,
        std::fs::read_to_string(&config).unwrap() + "\n[proxmox-hosts]\nno-smart = true\n",
    )
    .unwrap();
    expect(
        without_smart.path(),
        "diagnose pve-node/wow-prox1",
        0,
        "no-smart is set",
    );
    for format in ["text", "json", "markdown", "html"] {
        expect(
            without_smart.path(),
            &format!("report -o {format}"),
            0,
            "at least 1 package",
        );
    }
    assert_eq!(were_read(), [false, true]);
    expect(
        home.path(),
        "diagnose pve-node/wow-prox1",
        0,
        "passes its SMART test",
    );
}

#[test]
fn data_errors_in_a_pool_that_is_online_are_an_incident() {
    let lab = HealthyLab::start();
    lab.control("POST", "proxmox/host/zfs-data-errors");
    expect(
        home(&lab).path(),
        "diagnose",
        2,
        "ONLINE with 3 data errors",
    );
}
