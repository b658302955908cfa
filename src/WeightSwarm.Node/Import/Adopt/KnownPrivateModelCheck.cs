using WeightSwarm.Core.Content.Models;
using WeightSwarm.Node.Networking.HuggingFace;
using WeightSwarm.Node.Networking.Origins;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.Node.State.Store;

namespace WeightSwarm.Node.Import.Adopt;

/// <summary>
/// Finds the models known to be private: those from a private network that this node used to belong to, and private
/// Hugging Face repositories.
/// </summary>
internal sealed class KnownPrivateModelCheck(
    NodeStore store, DaemonOptions options, DownloadOriginTracker origins, LocalHttpPort web, Clock clock)
{
    private const int MaxParallel = 8;
    private static readonly TimeSpan _timeout = TimeSpan.FromSeconds(20);

    /// <summary>
    /// Returns, for each model, why it is private (a phrase to follow its name) or an empty string. Null models are
    /// skipped. The endpoint is the user's HF_ENDPOINT and may be empty. Hugging Face is queried only with a token,
    /// because without one a private model looks deleted.
    /// </summary>
    public async Task<string[]> ExplainAsync(
        IReadOnlyList<DiscoveredModel?> models, string endpoint, string token, CancellationToken cancellation)
    {
        var restrictions = store.Offers.GetRestrictions();
        var restricted = store.Entries.List()
            .Where(entry => restrictions.GetValueOrDefault(entry.ModelId) == CatalogueSubmissionRestriction.Private)
            .ToList();
        var reasons = models.Select(model => model is not null && restricted.Exists(entry => Resembles(entry, model))
            ? "comes from a private network" : "").ToArray();
        if (token.Length == 0) return reasons;
        await Parallel.ForAsync(
            0, models.Count,
            new ParallelOptions { MaxDegreeOfParallelism = MaxParallel, CancellationToken = cancellation },
            async (i, stop) =>
            {
                if (reasons[i].Length == 0 && models[i] is { Name.Length: > 0 } model && IsFromHub(model)
                    && await IsPrivateAsync(model.Name, endpoint, token, stop))
                    reasons[i] = "is a private repository on Hugging Face";
            });
        return reasons;
    }

    private static bool Resembles(Entry entry, DiscoveredModel model) =>
        entry.Model.Equals(model.Name, StringComparison.OrdinalIgnoreCase)
            || entry.Bytes == model.Bytes && entry.Files == model.Files.Length;

    private static bool IsFromHub(DiscoveredModel model) =>
        model.Source.Length == 0 || PrivateModelDetector.IsPublicHost(model.Source.Split('/')[0]);

    private async Task<bool> IsPrivateAsync(string name, string endpoint, string token, CancellationToken cancellation)
    {
        using var timeout = new CancellationTokenSource(_timeout, clock.Time);
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancellation);
        try
        {
            var choice = HuggingFaceModelReference.Parse(name, "", endpoint, options, web.Number);
            using var client =
                new HuggingFaceClient(choice, choice.FilterToken(token), options, () => origins.Timings, clock)
                {
                    MaxAttempts = 1,
                };
            using var info = (await client.GetJsonAsync(choice.Hub.GetInfoUrl(name, ""), linked.Token)).Json;
            _ = HuggingFaceJsonParser.ReadModel(info.RootElement, choice, hasToken: true);
            return false;
        }
        catch (ControlException e)
        {
            return e.Code == "private";
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            return false;
        }
    }
}
