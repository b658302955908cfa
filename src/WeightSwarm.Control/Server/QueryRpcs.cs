using WeightSwarm.V1;

namespace WeightSwarm.Control.Server;

/// <summary>
/// The calls that save nothing that the owner relies on. All others are refused while the state folder cannot be
/// written.
/// </summary>
internal static class QueryRpcs
{
    internal static readonly HashSet<string> Names =
    [
        "CheckAdd", "Declined", "Donations", "Find", "FollowRules", "Health", "History", "Invite", "Jobs", "List",
        "ListCurators", "Locate", "Members", "OpenWeb", "Peers", "Ping", "Plan", "Preview", "PreviewLeave",
        "PreviewUnshareWithdrawn", "Proposals", "ReloadSettings", "Restore", "Show", "ShowDashboard", "ShowLabels",
        "ShowLimits", "ShowNetwork", "ShowReceivers", "ShowSettings", "Status", "Survey", "TestReceivers", "Transfer",
        "Verify", "WhatIf", "Why",
    ];

    public static bool Contains(string name, object? request) => Names.Contains(name)
        || request is DrainRequest { Action: DrainAction.Show } or FollowRequest { DryRun: true }
            or UnshareRequest { Preview: true } or WithdrawUnreviewedRequest { DryRun: true };
}
