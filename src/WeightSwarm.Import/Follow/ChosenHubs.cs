using WeightSwarm.Core.Content.Models;
using WeightSwarm.Import.Downloads;
using WeightSwarm.Import.Downloads.Jobs;
using WeightSwarm.Import.Hubs;
using WeightSwarm.Platform.Linux;

namespace WeightSwarm.Import.Follow;

/// <summary>Knows which hubs the owner has chosen for repositories, through a rule or a finished download.</summary>
public sealed class ChosenHubs(FollowStore rules, DownloadJobManager jobs)
{
    /// <summary>
    /// Returns the value of <c>--hub</c> for a model's dependencies; empty for Hugging Face or an unknown hub. That
    /// server receives the owner's token, so it is never a catalogued origin or a mirrored site.
    /// </summary>
    public string FindOption(string model)
    {
        var hub = rules.All
            .FirstOrDefault(one => !one.Rule.IsMirror && one.State.Repositories.ContainsKey(model))?.Rule.Hub;
        hub ??= jobs.List().Select(job => job.Stored).OfType<HubDownloadJob>()
            .LastOrDefault(job => job.Model == model && job.Outcome == JobOutcome.Succeeded)?.Url;
        return hub is not null && HubServerUrl.FormatOption(hub).Length > 0 ? hub : "";
    }

    /// <summary>Returns the command that adds another revision of a model, from the hub that it came from.</summary>
    public string FormatAddCommand(ModelReference revision) =>
        FormatAddCommand(revision.Format(), FindOption(revision.Name));

    /// <summary>Returns the command that adds NAME[@REVISION]. <paramref name="hub"/> is empty by default.</summary>
    public static string FormatAddCommand(string reference, string hub) =>
        $"weightswarm add {ShellQuoting.Quote(reference)}"
        + (hub.Length == 0 ? "" : $" --hub {ShellQuoting.Quote(hub)}");

    /// <summary>Lists the hubs by catalogue name, best first and without their tokens.</summary>
    internal ILookup<string, HubConnection> ListByModel() =>
        ListFollowed().Concat(ListDownloaded()).ToLookup(one => one.Model, one => one.Access with { Token = "" });

    private IEnumerable<(string Model, HubConnection Access)> ListFollowed() =>
        from follower in rules.All
        where !follower.Rule.IsMirror
        from repository in follower.State.Repositories.Values
        where !repository.IsGone
        select (repository.Key, follower.Access);

    private IEnumerable<(string Model, HubConnection Access)> ListDownloaded()
    {
        foreach (var job in jobs.List())
            if (job.Stored.Outcome == JobOutcome.Succeeded
                && job.Source is HubDownloadSource { FinalProofError: not { IsFinal: true } } hub)
                yield return (job.Stored.Model, hub.Access);
    }
}
