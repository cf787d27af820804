//! Commands that send a local file to a place where others read it.

use crate::gate::command::{
    Word,
    arguments::Arguments,
    catalog::{find_tool, invocation::Call},
};

/// Flags of `gh` and `glab` whose value is a file to send, with their short forms.
const FILE_FLAGS: [(&str, &str); 6] = [
    ("-F", "--body-file"),
    ("-F", "--notes-file"),
    ("--input", "--input"),
    ("--recover", "--recover"),
    ("--env-file", "--env-file"),
    ("--description-file", "--description-file"),
];

/// Describes the first file that a command sends.
pub(super) fn sent_file(name: &str, arguments: &[Word]) -> Option<String> {
    let file = match name {
        "gh" | "glab" => of_forge(&Call::parse(find_tool(name)?, name, arguments)),
        "curl" => of_curl(Arguments(arguments)),
        "wget" => Arguments(arguments)
            .values(&["--post-file", "--body-file"])
            .pop(),
        _ => None,
    };
    Some(match file? {
        "-" | "." => "its standard input".into(),
        file => format!("the local file {file}"),
    })
}

fn of_forge<'w>(call: &Call<'w>) -> Option<&'w str> {
    if call.shows_help() {
        return None;
    }
    let of_field = || {
        let mut fields = call.values("-F", "--field");
        fields.find_map(|field| field.split_once("=@").map(|(_, file)| file))
    };
    let of_flag = |(short, long)| call.values(short, long).next();
    match call.words[..] {
        ["api", ..] => of_field().or_else(|| of_flag(("--input", "--input"))),
        ["workflow", "run", ..] => of_field(),
        ["gist" | "snippet", "create" | "new"] => Some("-"),
        ["gist" | "snippet", "create" | "new", file, ..]
        | ["gist", "edit", _, file, ..]
        | ["release", "create" | "new" | "upload", _, file, ..]
        | ["ssh-key" | "gpg-key", "add", file, ..]
        | ["repo", "deploy-key", "add", file, ..] => Some(file),
        ["gist", "edit", ..] => of_flag(("-a", "--add")),
        ["variable", "set", ..] => of_flag(("-f", "--env-file")),
        // `glab` prints in the format that `-F` names
        [_, "list" | "view", ..] => None,
        _ => FILE_FLAGS.into_iter().find_map(of_flag),
    }
}

fn of_curl(arguments: Arguments<'_>) -> Option<&str> {
    let data = [
        "-d",
        "--data",
        "--data-ascii",
        "--data-binary",
        "--data-urlencode",
        "--json",
    ];
    let of_data = arguments
        .values(&data)
        .into_iter()
        .filter_map(|value| value.strip_prefix('@'));
    let fields = arguments.values(&["-F", "--form"]).into_iter();
    let fields = fields.filter_map(|field| field.split_once('='));
    let of_fields = fields.filter_map(|(_, value)| value.strip_prefix(['@', '<']));
    let uploads = arguments.values(&["-T", "--upload-file"]).into_iter();
    uploads.chain(of_data).chain(of_fields).next()
}
