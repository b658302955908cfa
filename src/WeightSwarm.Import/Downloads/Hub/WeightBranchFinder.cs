using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Weights;
using WeightSwarm.Import.Add;
using WeightSwarm.Import.Dependencies;
using WeightSwarm.Import.Downloads.Jobs;
using WeightSwarm.Import.Hubs;
using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Import.Downloads.Hub;

/// <summary>Names the branches whose weights are left out when a repository's main branch is added.</summary>
public sealed class WeightBranchFinder(HubClientFactory clients, SwarmHandle swarm)
{
    private const int MaxProbed = 10;

    /// <summary>
    /// Returns a note with the command that adds a branch; empty if nothing is left out. The model must have all files
    /// of its commit. A failure or a rate limit only ends the comparison early.
    /// </summary>
    internal async Task<string> DescribeAsync(
        HubModel model, HubConnection access, AddTrigger trigger, CancellationToken cancellation)
    {
        var catalogue = new DependencyCatalogue((await swarm.GetViewAsync(cancellation))?.Models ?? []);
        var branches = model.Branches
            .Where(one => one.Ref.Name != GitRef.Main && ModelName.ValidateRevision(one.Ref.Name) is null)
            .Where(one => one.Commit != model.Commit && ModelName.IsCommit(one.Commit))
            .Where(one => !catalogue.Has($"{model.Name}@{one.Commit}"))
            .GroupBy(one => one.Commit, one => one.Ref.Name).ToList();
        if (branches.Count == 0) return "";

        var target = new HubModelReference(access.Server, model.Name, "");
        using var client = clients.CreateQuick(target, access, (_, _) => throw new CommandException(
            ErrorCode.HubUnreachable, "the rate limit was reached"));
        var reader = new HubModelReader(client, target, hasToken: true);
        var own = ListWeights(model.Files).ToHashSet();
        var (different, unknown) = (new List<string>(), branches.SelectMany(names => names).ToList());
        foreach (var names in branches.Take(MaxProbed))
        {
            if (trigger != AddTrigger.Command && clients.GetQuota(access).Take(isBackfill: false) > TimeSpan.Zero)
                break;
            try
            {
                var files = await reader.ReadFilesAsync(model.Name, names.Key, cancellation);
                if (!own.IsSupersetOf(ListWeights(files))) different.AddRange(names);
                unknown = [.. unknown.Except(names)];
            }
            catch (CommandException e)
            {
                if (e.Code == ErrorCode.HubUnreachable) break;
            }
        }
        return Format(target, different, unknown);
    }

    private static IEnumerable<string> ListWeights(IEnumerable<HubFile> files) => files
        .Where(file => WeightFiles.IsWeights(file.Path, file.Bytes))
        .Select(file => file.Sha256.Length > 0 ? file.Sha256 : file.GitId);

    private static string Format(HubModelReference target, List<string> different, List<string> unknown)
    {
        if (different.Concat(unknown).FirstOrDefault() is not { } example) return "";
        List<string> parts = [];
        if (different.Count > 0)
            parts.Add($"branches with other weights are left out: {SentenceFormatter.JoinFirst(different, MaxProbed)}");
        if (unknown.Count > 0)
            parts.Add($"branches that were not compared are left out: {SentenceFormatter.JoinFirst(unknown)}");
        var hub = HubServerUrl.FormatOption($"{target.Hub}");
        parts.Add($"add one as in `weightswarm add {ShellQuoting.Quote($"{target.Model}@{example}")}{hub}`");
        return string.Join("; ", parts);
    }
}
