using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Provenance;
using WeightSwarm.Import.Add;
using WeightSwarm.Import.Hubs;
using WeightSwarm.Node.Networking.Origins;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Platform.Runtime;
using SurveyRequest = WeightSwarm.V1.SurveyRequest;

namespace WeightSwarm.Import.Adopt;

/// <summary>Whether a local model is known not to be public, and its licence on Hugging Face.</summary>
/// <param name="PrivateReason">Why the model is not public, as a phrase to follow its name; may be empty.</param>
/// <param name="Licence">The SPDX identifier that Hugging Face gives for the model's commit; may be empty.</param>
public sealed record ModelVisibilityAndLicence(string PrivateReason = "", string Licence = "")
{
    /// <summary>Whether Hugging Face has a repository of that name, with the model's commit if that is known.</summary>
    public bool Exists { get; init; }
}

/// <summary>
/// Finds the local models that are known not to be public: those from a private WeightSwarm network that this node
/// belonged to, and private or gated Hugging Face repositories. The same Hugging Face query supplies the licence of a
/// model whose local files name none.
/// </summary>
public sealed class ModelVisibilityChecker(
    NodeStore store, DaemonOptions options, OriginRegistry origins, HttpServerPorts httpPorts, Clock clock)
{
    private const int MaxParallel = 8;
    private static readonly TimeSpan _timeout = TimeSpan.FromSeconds(20);

    /// <summary>
    /// Checks whether each model is private; null models are skipped. Without an access token, only the models that
    /// need a licence or have a guessed name are looked up, because Hugging Face then does not distinguish private
    /// repositories from deleted ones.
    /// </summary>
    public async Task<ModelVisibilityAndLicence[]> CheckAsync(
        IReadOnlyList<DiscoveredModel?> models, Func<DiscoveredModel, bool> needsLicence, SurveyRequest request,
        CancellationToken cancellation)
    {
        var restrictions = store.Offers.GetRestrictions();
        // A withdrawal replaces the record that a model was private.
        var restricted = store.Entries.List().Where(entry => restrictions.ContainsKey(entry.ModelId)).ToList();
        var results = models.Select(model => new ModelVisibilityAndLicence(
            model is null || restricted.Find(entry => Resembles(entry, model)) is not { } known ? ""
            : restrictions[known.ModelId] == OfferRestriction.Private ? "comes from a private network"
            : "was withdrawn from a network")).ToArray();
        // Licences are a convenience, so on a machine that is offline they share one timeout.
        using var licenceTimeout = new CancellationTokenSource(_timeout, clock.Time);
        await Parallel.ForAsync(
            0, models.Count,
            new ParallelOptions { MaxDegreeOfParallelism = MaxParallel, CancellationToken = cancellation },
            async (i, stop) =>
            {
                if (results[i].PrivateReason.Length > 0 || models[i] is not { Name.Length: > 0 } model
                    || !IsFromHub(model)) return;
                var commit = needsLicence(model) || model.IsNameGuessed
                    ? GitCommitProofVerifier.GetCommitId(model.Revision) : null;
                if (request.Token.Length == 0 && commit is null && !model.IsNameGuessed) return;
                using var own = new CancellationTokenSource(_timeout, clock.Time);
                var timeout = request.Token.Length == 0 ? licenceTimeout : own;
                results[i] = await QueryHubAsync(model.Name, commit, request, timeout.Token, stop);
                if (!needsLicence(model)) results[i] = results[i] with { Licence = "" };
            });
        return results;
    }

    private static bool Resembles(CatalogueEntry entry, DiscoveredModel model) =>
        entry.Model.Equals(model.Name, StringComparison.OrdinalIgnoreCase)
            || (entry.Bytes == model.Bytes && entry.Files == model.Files.Length);

    private static bool IsFromHub(DiscoveredModel model) =>
        model.OllamaName.Length == 0 || GitCloneReader.IsPublicHost(model.OllamaName.Split('/')[0]);

    private async Task<ModelVisibilityAndLicence> QueryHubAsync(
        string name, string? commit, SurveyRequest request, CancellationToken timeout, CancellationToken cancellation)
    {
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(timeout, cancellation);
        var access = new ModelVisibilityAndLicence();
        try
        {
            var choice = HubModelReference.Parse(name, "", request.Endpoint, options, httpPorts.Loopback);
            var network = request.Proxy is { } proxy
                ? options.WithCallerProxy(new ProxyEnvironmentVariables(proxy.Https, proxy.Http, proxy.NoProxy))
                : options;
            using var client =
                new HubClient(choice, choice.FilterToken(request.Token), network, () => origins.Timings, clock)
                {
                    MaxAttempts = 1,
                };
            var model = await ReadAsync("");
            if (model.IsGated)
            {
                access = new ModelVisibilityAndLicence("is gated on Hugging Face");
                store.Values.GatedRepository(name).SaveIfChanged(true);
            }
            // The licence may have changed since the cached commit.
            if (commit is not null && model.Commit != commit) model = await ReadAsync(commit);
            access = access with { Exists = commit is null || model.Commit == commit };
            if (model.Commit != commit || model.Licences.IsEmpty) return access;
            var card = LicenceNameParser.ParseCard(model.Licences, model.LicenceName);
            return access with { Licence = card.Licence ?? "" };

            async Task<HubModel> ReadAsync(string revision)
            {
                using var info = (await client.GetJsonAsync(choice.Hub.GetInfoUrl(name, revision), linked.Token)).Json;
                return HubJsonParser.ReadModel(info.RootElement, choice, hasToken: true);
            }
        }
        catch (CommandException e)
        {
            return e.Code == ErrorCode.Private
                ? new ModelVisibilityAndLicence("is a private repository on Hugging Face") : access;
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            return access;
        }
    }
}
