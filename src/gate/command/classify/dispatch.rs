//! Dispatches to the rules for tools with their own argument language: SQL, HTTP, refspecs,
//! scripts.

use super::{git, scripts, sql};
use crate::gate::command::{
    Word,
    tools::{db, http, misc, network, python, read_mostly, storage, tar},
    verdict::{Part, allowed},
};

/// Classifies a tool that has its own rules; `None` leaves it to the catalog.
pub(in crate::gate::command) fn classify(
    name: &str,
    arguments: &[Word],
    command: &str,
) -> Option<Part> {
    match name {
        "psql" | "mysql" | "mariadb" | "sqlite3" | "clickhouse-client" | "sqlcmd" | "cockroach"
        | "influx" | "cqlsh" => Some(sql::sql(name, arguments, command)),
        "redis-cli" | "valkey-cli" | "keydb-cli" => Some(db::redis(arguments, command)),
        "mongosh" | "mongo" => Some(db::mongo(arguments, command)),
        "curl" | "http" | "https" | "xh" => Some(http::curl(name, arguments, command)),
        "wget" => Some(http::wget(arguments, command)),
        "gh" => http::api(arguments, command),
        "git" => git::push(arguments, command),
        "sed" | "gsed" => Some(scripts::sed(arguments, command)),
        "awk" | "gawk" | "mawk" | "nawk" => Some(scripts::awk(arguments, command)),
        "yq" => Some(scripts::yq(arguments, command)),
        "python" | "python3" => python::print_only(arguments, command)
            .or_else(|| Some(scripts::script(name, arguments, command))),
        "perl" | "ruby" | "node" | "php" | "lua" => Some(scripts::script(name, arguments, command)),
        "tar" => Some(tar::tar(arguments, command)),
        "unzip" | "zip" | "zipinfo" | "gunzip" | "gzip" | "xz" | "zstd" | "bunzip2" | "7z" => {
            Some(misc::archiver(name, arguments, command))
        }
        "openssl" => Some(misc::openssl(arguments, command)),
        "kill" => Some(misc::kill(arguments, command)),
        "tee" => misc::tee(arguments, command),
        "unset" => Some(allowed(command, name)),
        "nc" | "ncat" | "netcat" | "telnet" | "socat" => {
            Some(network::connect(name, arguments, command))
        }
        "ip" | "nmcli" => network::ip_or_nmcli(name, arguments, command),
        "wipefs" => storage::wipefs(arguments, command),
        "dd" => storage::dd(arguments, command),
        "midclt" => Some(storage::midclt(arguments, command)),
        "pvesh" => storage::pvesh(arguments, command),
        "parted" => storage::parted(arguments, command),
        "mount" => storage::mount(arguments, command),
        "umount" if arguments.is_empty() => Some(allowed(command, name)),
        "lvresize" | "lvextend" | "btrfs" | "qemu-img" | "qm" | "pct" | "rbd" => {
            storage::resize(name, arguments, command)
        }
        "fio" => storage::fio(arguments, command),
        _ => read_mostly::classify(name, arguments, command),
    }
}
