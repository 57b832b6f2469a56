//! The binary of misrule with the target `tokio-kv` alone. Tests replay schedules on it, since the
//! repository's binary may be built without the target.

fn main() -> std::process::ExitCode {
    misrule::main(vec![misrule_tokio_kv::tokio_kv()])
}
