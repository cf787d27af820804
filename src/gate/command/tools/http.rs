//! HTTP clients, classified by the method.

use crate::gate::command::{
    Word,
    verdict::{Part, allowed, destructive, needs_confirmation},
    words::texts,
};

/// The request that a curl command makes.
#[derive(Default)]
struct Request {
    method: String,
    /// Whether any request on the line is a DELETE.
    deletes: bool,
    /// Whether the request sends a form or a file.
    sends: bool,
    /// Whether the request has data, which `-G` moves into the URL.
    data: bool,
    is_get: bool,
    writes: bool,
}

impl Request {
    fn method(&mut self, method: &str) {
        self.method = method.trim_start_matches('=').to_uppercase();
        self.deletes |= matches!(self.method.as_str(), "DELETE" | "PURGE");
    }

    /// Reads a long flag, which may be abbreviated.
    fn long(&mut self, flag: &str, value: &str) {
        match flag {
            "--get" => self.is_get = true,
            "--output" => self.writes |= !is_discarded(value),
            "--request-target" => {}
            _ if flag.starts_with("--req") => self.method(value),
            _ if flag.starts_with("--data") || flag.starts_with("--json") => self.data = true,
            _ => {
                let sends = ["--form", "--upload-file", "--quote"];
                let writes = [
                    "--remote-name",
                    "--output-dir",
                    "--config",
                    "--dump-header",
                    "--cookie-jar",
                    "--etag-save",
                    "--stderr",
                    "--hsts",
                    "--alt-svc",
                    "--libcurl",
                    "--trace",
                ];
                self.sends |= sends.iter().any(|prefix| flag.starts_with(prefix));
                self.writes |= writes.iter().any(|prefix| flag.starts_with(prefix));
            }
        }
    }

    /// Short flags in one word: `-sXDELETE`, `-kX DELETE`.
    fn short(&mut self, letters: &str, next: &str) {
        for (at, letter) in letters.char_indices() {
            let rest = &letters[at + letter.len_utf8()..];
            let value = if rest.is_empty() { next } else { rest };
            match letter {
                'X' => self.method(value),
                'd' => self.data = true,
                'F' | 'T' | 'Q' => self.sends = true,
                'o' | 'c' | 'D' => self.writes |= !is_discarded(value),
                'K' => self.writes = true,
                'A' | 'b' | 'C' | 'e' | 'E' | 'h' | 'H' | 'm' | 'P' | 'r' | 't' | 'u' | 'U'
                | 'w' | 'x' | 'Y' | 'y' | 'z' => {}
                'O' | 'J' => {
                    self.writes = true;
                    continue;
                }
                'G' => {
                    self.is_get = true;
                    continue;
                }
                _ => continue,
            }
            // the rest of the word was the value of this letter
            break;
        }
    }
}

fn is_discarded(file: &str) -> bool {
    matches!(file, "/dev/null" | "-")
}

pub(in crate::gate::command) fn curl(name: &str, arguments: &[Word], command: &str) -> Part {
    let mut request = Request::default();
    let list: Vec<&str> = texts(arguments).collect();
    for (at, word) in list.iter().enumerate() {
        let next = list.get(at + 1).copied().unwrap_or_default();
        request.sends |= word.to_lowercase().contains("method-override");
        if word.starts_with("--") {
            let (flag, value) = word.split_once('=').unwrap_or((*word, next));
            request.long(flag, value);
        } else if let Some(letters) = word.strip_prefix('-') {
            request.short(letters, next);
        } else if name != "curl" {
            match word.to_uppercase().as_str() {
                method @ "DELETE" => request.method(method),
                "POST" | "PUT" | "PATCH" => request.sends = true,
                _ => {}
            }
        }
    }
    // Elasticsearch deletes by a POST
    if list.iter().any(|word| word.contains("/_delete_by_query")) {
        return destructive(command, "_delete_by_query");
    }
    let sends = request.sends || (request.data && !request.is_get);
    match request.method.as_str() {
        _ if request.deletes => destructive(command, "-X DELETE"),
        "" | "GET" | "HEAD" | "OPTIONS" if !sends && !request.writes => allowed(command, "GET"),
        "" | "GET" | "HEAD" | "OPTIONS" if !sends => {
            needs_confirmation(command, "writes to a file", "-o")
        }
        method => needs_confirmation(command, "sends data", method),
    }
}

pub(in crate::gate::command) fn wget(arguments: &[Word], command: &str) -> Part {
    let list: Vec<&str> = texts(arguments).collect();
    if list
        .iter()
        .any(|word| word.to_uppercase().contains("METHOD=DELETE"))
    {
        return destructive(command, "--method=DELETE");
    }
    let writes_no_file = list.iter().any(|word| {
        matches!(
            *word,
            "--spider" | "-O-" | "-qO-" | "-O/dev/null" | "-qO/dev/null"
        )
    }) || list
        .windows(2)
        .any(|pair| pair[0].ends_with('O') && matches!(pair[1], "-" | "/dev/null"));
    let sends = list.iter().any(|word| {
        word.starts_with("--post") || word.starts_with("--body") || word.starts_with("--method")
    });
    if writes_no_file && !sends {
        allowed(command, "GET")
    } else {
        needs_confirmation(command, "writes to a file or sends data", "")
    }
}

/// `gh api` with a method.
pub(in crate::gate::command) fn api(arguments: &[Word], command: &str) -> Option<Part> {
    let list: Vec<&str> = texts(arguments).collect();
    if list.first() != Some(&"api") {
        return None;
    }
    let upper = list.join(" ").to_uppercase();
    if upper.contains("-X DELETE")
        || upper.contains("-XDELETE")
        || upper.contains("--METHOD DELETE")
        || upper.contains("--METHOD=DELETE")
    {
        return Some(destructive(command, "-X DELETE"));
    }
    if upper.contains("MUTATION") && (upper.contains("DELETE") || upper.contains("REMOVE")) {
        return Some(destructive(command, "mutation"));
    }
    // a GraphQL query that is written out in the line
    let query = list.get(1) == Some(&"graphql")
        && !upper.contains("MUTATION")
        && !upper.contains("=@")
        && arguments.iter().all(|word| !word.dynamic);
    let sends = list.iter().any(|word| {
        let flags = [
            "-X",
            "--method",
            "-f",
            "-F",
            "--field",
            "--raw-field",
            "--input",
        ];
        flags.iter().any(|flag| word.starts_with(flag))
    });
    let is_get = ["-X GET", "-XGET", "--METHOD GET", "--METHOD=GET"]
        .iter()
        .any(|method| upper.contains(method));
    Some(if query || !sends || is_get {
        allowed(command, "api")
    } else {
        needs_confirmation(command, "sends data", "api").always_confirm()
    })
}
