using WeightSwarm.V1;

namespace WeightSwarm.Cli.Output;

/// <summary>The models that <c>adopt</c> leaves out. Each is named in a message, and in the JSON output.</summary>
internal sealed class SkippedModelList(CliSession session)
{
    private readonly List<SkippedModel> _models = [];

    public IReadOnlyList<SkippedModel> Models => _models;

    /// <param name="row">The model.</param>
    /// <param name="reason">A phrase to follow the model's name.</param>
    /// <param name="notice">The message for the user.</param>
    /// <param name="isError">Whether to print the message with <c>--json</c> too.</param>
    public void Add(DiscoveredModelRow row, string reason, string notice, bool isError = false)
    {
        _models.Add(new SkippedModel { Name = row.Model.Name, Path = row.Model.Path, Reason = reason });
        if (isError) session.PrintMessage(notice);
        else session.PrintHint(notice);
    }
}
