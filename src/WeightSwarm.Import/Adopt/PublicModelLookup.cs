using System.Text.Json;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Provenance;
using WeightSwarm.Import.Downloads.Hub;
using WeightSwarm.Import.Hubs;
using WeightSwarm.Node.Networking.Origins;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Platform.Runtime;
using HubEnvironment = WeightSwarm.V1.HubEnvironment;

namespace WeightSwarm.Import.Adopt;

/// <summary>
/// Asks Hugging Face, its mirror or Ollama's registry, without a token, whether it serves a local model's files.
/// </summary>
public sealed class PublicModelLookup(
    NodeStore store, DaemonOptions options, OriginRegistry origins, HttpServerPorts httpPorts, Clock clock)
{
    private const string Gated = "is gated on Hugging Face";

    // Hugging Face keeps files of up to 10 MB in git.
    private const int MaxGitFileBytes = 64 << 20;

    /// <summary>Looks a model up. With <paramref name="isHashed"/>, small files are read to compare them.</summary>
    internal async Task<ModelVisibility> RunAsync(
        VisibilityQuery query, HubEnvironment hub, bool isHashed, CancellationToken cancellation)
    {
        var (model, ollama) = (query.Model, OllamaModelName.Parse(query.Model.OllamaName));
        if (model.OllamaName.Length > 0 && ollama is not { IsPublic: true }) return new();
        var registry = ollama is { IsInDefaultRegistry: true } ? $"https://{ollama.Host}" : "";
        var server = registry.Length > 0 ? "in Ollama's registry" : "on Hugging Face";
        try
        {
            // After `eval "$(weightswarm env)"`, HF_ENDPOINT is this node, which is no evidence.
            var mirror = HubModelReference.FindMirror(hub.Endpoint, httpPorts.Loopback)?.ToString();
            var target = HubModelReference.Parse(
                model.Name, registry, mirror ?? options.HubEndpoint, options, httpPorts.Loopback);
            var network = options.WithCallerProxy(ProofHubSelector.ToVariables(hub.Proxy));
            using var client = new HubClient(target, token: "", network, () => origins.Timings, clock)
            {
                MaxAttempts = 1,
            };
            if (registry.Length == 0) return await AskHubAsync(client, target, query, isHashed, cancellation);
            var url = new Uri($"{registry}/v2/{ollama!.Namespace}/{ollama.Model}/manifests/{ollama.Tag}");
            using var manifest = (await client.GetJsonAsync(url, cancellation)).Json;
            return Judge(FindUnlisted(model, ReadOllamaManifest(manifest.RootElement), isHashed), server);
        }
        catch (CommandException e)
        {
            return new(e.Code switch
            {
                ErrorCode.Gated => Gated,
                ErrorCode.Private => "is a private repository on Hugging Face",
                ErrorCode.NoSuchModel or ErrorCode.Gone or ErrorCode.Disabled or ErrorCode.Refused =>
                    $"is not public {server}: it is private or was removed",
                ErrorCode.NoSuchRevision => $"has a commit that is not public {server}",
                _ => $"could not be looked up ({e.Message})",
            });
        }
    }

    /// <summary>Returns the path of a local file that a server's list lacks; null if it has them all.</summary>
    internal static string? FindUnlisted(DiscoveredModel model, IReadOnlyList<HubFile> listed, bool isHashed)
    {
        // Ollama and llama.cpp do not keep a file's name.
        var hashes = listed.Select(file => file.Sha256).Where(hash => hash.Length > 0).ToHashSet();
        var byPath = listed.ToLookup(file => (file.Path, file.Bytes));
        return model.Files.FirstOrDefault(file => !hashes.Contains(file.Sha256)
            && !byPath[(file.Path, file.Bytes)].Any(other => MayBe(file, other)))?.Path;

        bool MayBe(DiscoveredModelFile file, HubFile other)
        {
            if (other.Sha256.Length > 0) return file.Sha256.Length == 0;
            return !isHashed || (BoundedFileReader.TryRead(file.FullPath, MaxGitFileBytes) is { } bytes
                && LocalRepositoryFiles.IsContentOf(other, bytes));
        }
    }

    /// <summary>Lists the layers and the configuration in an image manifest, by their hashes alone.</summary>
    internal static List<HubFile> ReadOllamaManifest(JsonElement manifest) =>
    [
        .. HubJsonParser.GetItems(manifest, "layers").Append(HubJsonParser.GetValue(manifest, "config"))
            .Select(layer => new HubFile("", 0, HubJsonParser.ReadString(layer, "digest").Split(':')[^1], "")),
    ];

    private static ModelVisibility Judge(string? unlisted, string server) => unlisted is null
        ? new() { IsPublic = true } : new($"has a file, '{unlisted}', that is not in the public model {server}");

    private async Task<ModelVisibility> AskHubAsync(
        HubClient client, HubModelReference target, VisibilityQuery query, bool isHashed,
        CancellationToken cancellation)
    {
        var commit = GitCommitProofVerifier.GetCommitId(query.Model.Revision);
        using var info =
            (await client.GetJsonAsync(target.Hub.GetInfoUrl(target.Model, commit ?? ""), cancellation)).Json;
        var model = HubJsonParser.ReadModel(info.RootElement, target, hasToken: true);
        if (model.IsGated) store.Values.GatedRepository(target.Model).SaveIfChanged(true);
        var found = new ModelVisibility(model.IsGated ? Gated : "");
        if (!model.IsGated && !query.IsNamed)
        {
            var files = await new HubModelReader(client, target, hasToken: false)
                .ReadFilesAsync(model.Name, model.Commit, cancellation);
            found = Judge(FindUnlisted(query.Model, files, isHashed), "on Hugging Face");
        }
        // The licence may have changed since an unknown commit.
        var hasLicence = query.NeedsLicence && model.Commit == commit && !model.Licences.IsEmpty;
        return found with
        {
            Exists = commit is null || model.Commit == commit,
            Licence = hasLicence ? LicenceNameParser.ParseCard(model.Licences, model.LicenceName).Licence ?? "" : "",
        };
    }
}
