using WeightSwarm.Import.Downloads;
using WeightSwarm.Import.HuggingFace;

namespace WeightSwarm.Import.Follow;

/// <summary>Finds the hub that this node's owner took a model from, which also has the model's dependencies.</summary>
public sealed class ModelHubFinder(FollowStore rules, DownloadJobManager jobs)
{
    /// <summary>Returns the value for <c>--hub</c>; empty if the hub is unknown, or is Hugging Face itself.</summary>
    public string FindOption(string model) =>
        Find(model) is { } hub && HuggingFaceServerUrl.FormatOption(hub).Length > 0 ? hub : "";

    /// <summary>Returns the hub of the model's follow rule or download; null if there is neither.</summary>
    internal string? Find(string model) =>
        rules.All.FirstOrDefault(one => one.State.Repositories.ContainsKey(model))?.Rule.Hub
        ?? jobs.List().Select(job => job.Stored).OfType<HubDownloadJob>()
            .LastOrDefault(job => job.Model == model)?.Source;
}
