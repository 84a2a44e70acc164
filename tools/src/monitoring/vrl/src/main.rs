//! Test tool: compiles a Vector Remap Language program with Vector's own compiler, and runs it on events.
//! Argument: the program's file. Reads one JSON event per line from stdin, and prints each result.
use std::collections::BTreeMap;
use std::io::{self, BufRead, Read};

use vrl::compiler::{compile, Context, TargetValue, TimeZone};
use vrl::diagnostic::Formatter;
use vrl::value::{Secrets, Value};

fn main() {
    let path = std::env::args().nth(1).expect("the program's file");
    let mut source = String::new();
    std::fs::File::open(path)
        .and_then(|mut file| file.read_to_string(&mut source))
        .expect("the program can be read");
    let compiled = compile(&source, &vrl::stdlib::all()).unwrap_or_else(|diagnostics| {
        eprintln!("{}", Formatter::new(&source, diagnostics));
        std::process::exit(1);
    });
    eprint!(
        "{}",
        if compiled.warnings.is_empty() {
            String::new()
        } else {
            Formatter::new(&source, compiled.warnings.clone()).to_string()
        }
    );
    for line in io::stdin().lock().lines() {
        let event: serde_json::Value = serde_json::from_str(&line.expect("a line")).expect("JSON");
        let mut target = TargetValue {
            value: Value::from(event),
            metadata: Value::Object(BTreeMap::new()),
            secrets: Secrets::default(),
        };
        let mut state = vrl::compiler::state::RuntimeState::default();
        let timezone = TimeZone::default();
        let mut context = Context::new(&mut target, &mut state, &timezone);
        if let Err(error) = compiled.program.resolve(&mut context) {
            eprintln!("{error}");
            std::process::exit(1);
        }
        println!("{}", serde_json::to_string(&target.value).expect("JSON"));
    }
}
