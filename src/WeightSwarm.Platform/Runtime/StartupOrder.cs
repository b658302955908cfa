namespace WeightSwarm.Platform.Runtime;

/// <summary>
/// The stages in which the daemon's background services start; they stop in reverse. Within a stage, a lower project's
/// services start first, in the order of their registration.
/// </summary>
public enum StartupOrder
{
    /// <summary>Pauses and rate limits, which must be in force before any transfer.</summary>
    Limits,

    /// <summary>Gossip and the core. The control socket opens, but only reports the progress of the start.</summary>
    Swarm,

    /// <summary>The replica loop, which loads the stored models.</summary>
    Replicas,

    /// <summary>The renewal of recovery metadata, catalogue records and origin checks.</summary>
    Upkeep,

    /// <summary>Scrub, diagnostics and notifications, and then the HTTP servers.</summary>
    Monitoring,

    /// <summary>Work that the last run left unfinished.</summary>
    Jobs,

    /// <summary>The configured network is joined, rules start to run, and commands are accepted.</summary>
    Commands,

    /// <summary>Reloading, and the configured donations, which are applied like commands.</summary>
    Settings,

    /// <summary>Backups begin, and systemd is told that the daemon is ready.</summary>
    Ready,
}
