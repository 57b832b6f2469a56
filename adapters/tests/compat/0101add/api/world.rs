//! The fields, variants and methods of `misrule::world`.

fn members<
    S: misrule::System,
    Sp: misrule::history::Specification,
    Ma: misrule::Mapping<S> + Clone,
    C: misrule::Checker<S>,
>() {
    variants! { misrule::Answer => misrule::Answer: Nothing, Bool(_), Number(_), Failed }
    variants! { misrule::Argument => misrule::Argument: None, Fresh, Below(_), Peer, Keyed { keys, values } }
    shape! { misrule::BootError => misrule::BootError(_) }
    members! { misrule::Call: NUMBER_MAX new client number }
    of_trait! { misrule::Checker<S>: reset after recovers reads_input save load tally model_fields;  }
    variants! { misrule::Choice => misrule::Choice: Deliver(_), Drop(_), Duplicate(_), Timer { node, timer },
    Local { node, step }, Request { node, operation, client, argument }, Crash { node, keep }, Restart {
    node }, Cut { from, to }, Heal { from, to }, Draw { node, name, value }, CrashAt { node, at, keep },
    Disk { node, outcome, at }, Retry { node, client }, Abandon { client }, Recover { core }, Clog { from,
    to }, Unclog { from, to }, Jump { node, ticks } }
    members! { misrule::Choice: kind about node caller message with_message }
    variants! { misrule::ChoiceKind => misrule::ChoiceKind: Deliver, Timer, Request, Local, Draw, Drop,
    Duplicate, Crash, Restart, Cut, Heal, Disk, Retry, Abandon, Clog, Unclog, Jump, Recover }
    members! { misrule::ChoiceKind: COUNT all row word is_fault }
    variants! { misrule::ClientEvent => misrule::ClientEvent: Asked { call, node, operation, argument },
    Retried { call, node }, Answered { call, answer }, Abandoned { call } }
    members! { misrule::Context<u8>: me restarts nodes disk send answer NOBODY set_timer set_timer_after
    cancel_timer enable_local disable_local draw }
    shape! { misrule::Contract => misrule::Contract { order, order_within, loss, duplication,
    duplicate_within, capacity, connections, down, disk, clock } }
    members! { misrule::Contract: words CAPACITY ANY_DISTANCE ANY_NUMBER allows reach overridden }
    variants! { misrule::Control => misrule::Control: Delivery, Drop, Duplicate, Time, Crash, Disk, Draws }
    members! { misrule::Control: ALL }
    variants! { misrule::DiskError => misrule::DiskError: OutsideStep(_), Crashed, NotFound, Exists,
    BadName(_), NoSpace, Short { done }, Other }
    members! { misrule::DiskError: kind }
    members! { misrule::DiskFile: write_at append read_at len is_empty set_len sync_data sync_all }
    members! { misrule::DiskHandle: open create open_or_create rename remove sync_dir append sync }
    variants! { misrule::DiskOperation => misrule::DiskOperation: Append(_), Sync, Create(_), Write { file,
    offset, bytes }, SetLen { file, bytes }, Rename(_), Remove(_), SyncFile { file, durable }, SyncDir {
    durable }, Fault(_) }
    variants! { misrule::DiskOutcome => misrule::DiskOutcome: SyncFails, SyncLies, WriteError, NoSpace,
    ShortWrite, PhantomWrite, MisdirectedWrite, ReadError, ReadCorrupt, MisdirectedRead, StaleRead,
    ShortRead }
    members! { misrule::DiskOutcome: ALL named word is_media }
    shape! { misrule::DrawName => misrule::DrawName { name, below } }
    members! { misrule::Follower<S, Ma>: save load new reset after state fields tally }
    variants! { misrule::Input<u8> => misrule::Input: Message { from, message }, Timer(_), Local(_), Request {
    operation, argument, call, retry } }
    members! { misrule::Keep: NONE ALL TORN_LAST BITS prefix all_but all_but_last only bits shape as_prefix
    names_beyond within }
    shape! { misrule::Keyed => misrule::Keyed { key, from, value } }
    members! { misrule::Keyed: VALUE_MAX of argument }
    variants! { misrule::KeyedValues => misrule::KeyedValues: None, Fresh, FromTo }
    of_trait! { misrule::Mapping<S>: reset events recycle project compare; Model }
    shape! { misrule::MessageId => misrule::MessageId { from, to, kind, .. } }
    members! { misrule::MessageId: COPY new count }
    members! { misrule::Messages<'_, u8>: waiting get changed_kinds }
    shape! { misrule::Operation => misrule::Operation { name, argument, weight } }
    members! { misrule::Operation: new }
    shape! { misrule::Recovering<'_, S> => misrule::Recovering { system, core, fresh, views, links } }
    members! { misrule::Recovering<'_, S>: core_views }
    of_trait! { misrule::Recovers<S>: policy progressed waits_for stopped;  }
    shape! { misrule::Recovery => misrule::Recovery { may_stay_down, needed, operation, timers, restarting,
    rounds_max, steps_max, waiting_max, quiet_rounds, disk_bytes_max, sampled } }
    members! { misrule::Recovery: of_majority timer_rounds refusal }
    shape! { misrule::Report => misrule::Report { choice, effect, keys, sent, sent_at, violation,
    model_property, trace } }
    of_trait! { misrule::Run: reset enabled step end save restore crash_states recovery recover standing stall
    take_armed about;  }
    shape! { misrule::Seen<'_, S> => misrule::Seen { system, watch, choice, node, input, sends, clients,
    operations, views, up, died, touched, links } }
    shape! { misrule::Setting => misrule::Setting { name, kind, help } }
    members! { misrule::Setting: integer words switch some_of text default_value values }
    members! { misrule::Settings: resolve integer word is_on has iter }
    shape! { misrule::Setup => misrule::Setup { settings, contract, lenses } }
    shape! { misrule::SetupError => misrule::SetupError(_) }
    of_trait! { misrule::System: vocabulary boot handle view fork kind; Node Message View }
    shape! { misrule::Tally => misrule::Tally { events, steps_followed, steps_walked, deviations, sometimes,
    transitions, undecided, repeats } }
    members! { misrule::Tally: joined add }
    shape! { misrule::Target => misrule::Target { name, version, description, settings, contract, lenses,
    bugs, properties, specification, controls, steps_max, modelled, processes, .. } }
    members! { misrule::Target: version description setting contract lenses bugs properties specification
    steps_max modelled processes recorded setup controls open }
    shape! { misrule::Violation => misrule::Violation { checker, property, detail, message } }
    members! { misrule::Violation: is_one_of }
    shape! { misrule::Vocabulary => misrule::Vocabulary { nodes, kinds, open_kinds, timers, timer_ticks,
    locals, operations, operators, draws, clients, asks_once } }
    members! { misrule::Vocabulary: kind kind_name }
    shape! { misrule::Watch => misrule::Watch { keys, model, conformance, trace } }
    shape! { misrule::world::About<'_> => misrule::world::About { vocabulary, tally, faults, overflow, calls }
    }
    shape! { misrule::world::Blocked => misrule::world::Blocked { on, .. } }
    shape! { misrule::world::CallCounts => misrule::world::CallCounts { asked, retried, abandoned, answered,
    failed, ignored } }
    members! { misrule::world::CallCounts: add }
    shape! { misrule::world::Change => misrule::world::Change { field, before, after } }
    shape! { misrule::world::ClockContract => misrule::world::ClockContract { within, delay, jumps } }
    variants! { misrule::world::Collateral => misrule::world::Collateral: None, WholeUnit }
    shape! { misrule::world::Comment => misrule::world::Comment { after, place, text } }
    variants! { misrule::world::CommentPlace => misrule::world::CommentPlace: SameLine, OwnLine }
    variants! { misrule::world::Completion => misrule::world::Completion: Sync, Async }
    variants! { misrule::world::ContractError => misrule::world::ContractError: Unknown { word },
    Contradiction { contract, why } }
    shape! { misrule::world::Core => misrule::world::Core(_) }
    members! { misrule::world::Core: nodes }
    shape! { misrule::world::CrashState => misrule::world::CrashState { keep, image } }
    shape! { misrule::world::CrashStates => misrule::world::CrashStates { units, sets, states, complete } }
    variants! { misrule::world::DiskPreset => misrule::world::DiskPreset: Immediate, ExplicitSync, Ordered,
    TornPrefix, ReorderWrites, PosixMin, NoPowersafeOverwrite, FsyncKeeps, Fsyncgate, LyingDisk }
    members! { misrule::world::DiskPreset: ALL word about fields }
    variants! { misrule::world::Effect => misrule::world::Effect: Applied, Skipped(_) }
    shape! { misrule::world::Enabled => misrule::world::Enabled { nodes, contract, up, links, deliverable,
    waiting, cuts, clogs, timers, timers_set, locals, locals_enabled, unsynced, changes, files,
    media_faults, operations, operators, draws, fresh, clients, asks_once, clients_waiting, served,
    recent, totals } }
    members! { misrule::world::Enabled: is_up may_crash has_crashes may_strike fitted is_of_operator can_ask
    clients_free is_waiting link reach all_nodes ends }
    variants! { misrule::world::Expectation => misrule::world::Expectation: None, Pass, Fail { property,
    fingerprint } }
    shape! { misrule::world::FaultCount => misrule::world::FaultCount { drawn, applied } }
    variants! { misrule::world::FaultKind => misrule::world::FaultKind: One(_), Isolate, Swizzle, Slow }
    members! { misrule::world::FaultKind: all name choice }
    variants! { misrule::world::FaultProfile => misrule::world::FaultProfile: None, Light, Default, Heavy,
    Swarm, Custom(_) }
    members! { misrule::world::FaultProfile: ALL named of draws weights }
    members! { misrule::world::FaultWeights: MAX of of_choice draws with }
    variants! { misrule::world::Grid => misrule::world::Grid: Absolute, Write }
    shape! { misrule::world::Header => misrule::world::Header { target, version, settings, contract, seed,
    expect, trace_hash } }
    variants! { misrule::world::KeepShape => misrule::world::KeepShape: Prefix(_), All, AllBut(_), Only(_),
    TornLast, AllButLast(_), Bits(_) }
    shape! { misrule::world::Link => misrule::world::Link { cut, clog, .. } }
    members! { misrule::world::Link: len is_empty }
    variants! { misrule::world::LinkOrder => misrule::world::LinkOrder: Fifo, Reorder }
    members! { misrule::world::Links: get all waiting message position }
    shape! { misrule::world::Media => misrule::world::Media { budget, .. } }
    members! { misrule::world::Media: has outcomes }
    variants! { misrule::world::Namespace => misrule::world::Namespace: WithFile, DirSync, Journalled }
    variants! { misrule::world::On => misrule::world::On: Message, Node, Link, Client, System }
    shape! { misrule::world::Repeats => misrule::world::Repeats { steps, same } }
    members! { misrule::world::Rng: new next below chance bit_of geometric }
    variants! { misrule::world::Role => misrule::world::Role: Protocol, Environment, Fault, Undoes(_) }
    shape! { misrule::world::Row => misrule::world::Row { kind, word, on, role, when, weight } }
    shape! { misrule::world::Schedule => misrule::world::Schedule { choices, tail } }
    shape! { misrule::world::ScheduleFile => misrule::world::ScheduleFile { header, schedule, comments, lines
    } }
    variants! { misrule::world::SettingError => misrule::world::SettingError: Unknown { name, near }, Value {
    name, value, values, near } }
    variants! { misrule::world::SettingKind => misrule::world::SettingKind: Integer { min, max, default },
    Words { words, default }, SomeOf(_), Text }
    shape! { misrule::world::Standing => misrule::world::Standing { progressed, stopped, overflow, disk_bytes
    } }
    shape! { misrule::world::StorageContract => misrule::world::StorageContract { preset, completion, survive,
    order, tear, names, sync_fail, lies, media } }
    members! { misrule::world::StorageContract: allows }
    variants! { misrule::world::Survive => misrule::world::Survive: None, Subset }
    variants! { misrule::world::SyncFail => misrule::world::SyncFail: Never, KeepsDirty, DropsDirty }
    shape! { misrule::world::Tail => misrule::world::Tail { seed, steps, faults } }
    shape! { misrule::world::Tear => misrule::world::Tear { unit, grid, mode, collateral } }
    variants! { misrule::world::TearMode => misrule::world::TearMode: Never, Prefix, AnySubset,
    AnySubsetGarbage }
    shape! { misrule::world::Totals => misrule::world::Totals { requests, outputs, writes } }
    members! { misrule::world::TraceHash: update line digest }
    shape! { misrule::world::TraceStep => misrule::world::TraceStep { node, effects, clients, changes, model,
    log } }
    variants! { misrule::world::When => misrule::world::When: Call, Now, Met }
    members! { misrule::world::World<S, C>: new }
    variants! { misrule::world::WriteOrder => misrule::world::WriteOrder: Total, PerFile, EpochAny }
    members! { misrule::world::histories::Linearizable<Sp>: new within reset after undecided }
    members! { misrule::world::histories::Listener<Sp>: new reset after calls_before undecided }
    variants! { misrule::world::histories::Repeats => misrule::world::histories::Repeats: Never,
    AsOftenAsAsked }
    members! { misrule::world::histories::Writes: new reset acknowledged after check }
    members! { misrule::world::text::Body<'_>: header_lines }
    variants! { misrule::world::text::Found => misrule::world::text::Found: Word(_), LineEnd, FileEnd, More,
    Byte(_) }
    shape! { misrule::world::text::HeaderLines => misrule::world::text::HeaderLines { target, settings,
    contract } }
    shape! { misrule::world::text::ParseError => misrule::world::text::ParseError { kind, line, column,
    expected, found, near } }
    variants! { misrule::world::text::ParseErrorKind => misrule::world::text::ParseErrorKind: NotASchedule,
    NewerFormat { number }, Truncated, TooLarge, Syntax }
}
