using Microsoft.AspNetCore.Http;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Weights;
using WeightSwarm.Node.State.Store;

namespace WeightSwarm.Export.Endpoint;

/// <summary>
/// Serves the registry routes that <c>ollama pull HOST/ORG/MODEL:TAG</c> uses: /v2/ORG/MODEL/manifests/TAG and
/// /v2/ORG/MODEL/blobs/sha256:HASH.
/// </summary>
public sealed class OllamaRegistryHandler(
    ServedModelLibrary library, ModelFileRequestHandler files, HubFallbackProxy fallback, StateFolder state)
{
    internal static bool IsRoute(string[] parts) => parts is ["v2", _, _, "manifests" or "blobs", _];

    /// <summary>Handles a request whose path segments satisfy <see cref="IsRoute"/>.</summary>
    internal async Task HandleAsync(HttpContext context, string[] parts)
    {
        var isBlob = parts[3] == "blobs";
        if (isBlob) SetLocationOnSuccess(context, parts);
        var revisions = await library.GetRevisionsAsync($"{parts[1]}/{parts[2]}", context.RequestAborted);
        try
        {
            if (isBlob) await SendBlobAsync(context, revisions, parts[4]);
            else await SendTagAsync(context, revisions, parts[4]);
        }
        catch (ModelEndpointException error)
            when ((error.IsUncatalogued || error.IsUnavailable) && !context.Response.HasStarted)
        {
            if (ServedModelRevision.IsFromOllamaRegistry(revisions[0])
                || !await fallback.TryForwardAsync(context, new(parts))) throw;
        }
    }

    private async Task SendTagAsync(HttpContext context, IReadOnlyList<ModelRevision> revisions, string tag)
    {
        if (revisions[0].IsOffMain)
            throw CreateNotFoundError(
                revisions,
                $"this network does not store the main branch of {revisions[0].Model}; for another revision, run " +
                $"`weightswarm export {revisions[0].Model}@{revisions[0].Commit} --to ollama`");
        revisions = [.. revisions.Where(revision => !revision.IsOffMain)];
        // Ollama cannot name a revision, so an older one is used if main lacks the tag.
        var adopted = revisions.Where(revision => HasTag(revision, tag))
            .OrderByDescending(revision => revision.Refs.Any(one => one.Name == tag)).FirstOrDefault();
        // Ollama's tags are different models, such as 8b and 0.6b, so the default is never guessed among several.
        if (adopted is null && tag == GgufQuantisationSelector.DefaultTag)
            adopted = revisions is [var only] ? only : revisions.FirstOrDefault(revision =>
                !ServedModelRevision.IsFromOllamaRegistry(revision) && HasTag(revision, "Q4_K_M"));
        var available = new List<string>();
        foreach (var named in adopted is null ? revisions : [adopted])
        {
            var revision = await library.OpenAsync(named, context.RequestAborted);
            // No client loads a file that was cut into parts.
            var paths = revision.Files.Keys.Where(ServedModelRevision.IsGguf).ToList();
            var ownTag = OllamaImage.GetAdoptedTag(named);
            var weights = ownTag is null ? GgufQuantisationSelector.Select(paths, tag).FirstOrDefault()
                : named == adopted ? OllamaImage.FindAdoptedWeights(revision) : null;
            if (weights is null)
            {
                available.AddRange(ownTag is null ? GgufQuantisationSelector.ListTags(paths) : [ownTag]);
                continue;
            }
            await files.CheckIfHeldAsync(context, revision.Files[weights]);
            await SendManifestAsync(context, revision, weights);
            return;
        }
        throw CreateNotFoundError(revisions, available.Count == 0
            ? $"this network stores no GGUF file of {revisions[0].Model}, and Ollama loads only GGUF"
            : $"this network stores no tag '{tag}' of {revisions[0].Model}, only " +
                string.Join(", ", available.Distinct()));
    }

    private Task SendManifestAsync(HttpContext context, ServedModelRevision revision, string weights)
    {
        // Older versions of llama.cpp use this route to find a file name, and then download its other shards by name.
        if (context.Request.Headers.UserAgent.ToString().StartsWith("llama-cpp", StringComparison.Ordinal))
            return HubResponseWriter.WriteJsonAsync(context, json => HubApiJsonWriter.WriteGgufFiles(
                json, revision.Files[weights], OllamaImage.FindProjector(revision, weights)));
        if (ServedModelRevision.IsGguf(weights) && ShardFileName.Parse(weights) is { Total: > 1 } shard)
            throw new ModelEndpointException(
                StatusCodes.Status400BadRequest, "",
                $"{weights} is one of the {shard.Total} shards of a split GGUF, which Ollama cannot pull; choose " +
                "another quantisation, or merge the shards with `llama-gguf-split --merge` and use `ollama create`");
        return HubResponseWriter.WriteBytesAsync(
            context, "application/vnd.docker.distribution.manifest.v2+json",
            OllamaImage.Create(revision, weights, state).Manifest);
    }

    private async Task SendBlobAsync(
        HttpContext context, IReadOnlyList<ModelRevision> revisions, string digest)
    {
        ModelEndpointException? unavailable = null;
        var isValid = Hash256.TryParseHex(digest.Replace("sha256:", "", StringComparison.Ordinal), out var hash);
        var awaited = new HashSet<Hash256>();
        foreach (var named in isValid ? revisions.Where(one => !one.IsHistory) : [])
            try
            {
                // A model's commits share their sources, so the client must not wait once for each of them.
                if (named.Entries.All(commit => awaited.Contains(commit.ModelId))) continue;
                if (await TrySendBlobAsync(context, await library.OpenAsync(named, context.RequestAborted), hash))
                    return;
            }
            catch (ModelEndpointException error)
                when ((error.IsUnavailable || error.IsMismatch) && !context.Response.HasStarted)
            {
                // Another revision may have the same file.
                unavailable ??= error;
                if (error.IsTemporary) awaited.UnionWith(named.Entries.Select(commit => commit.ModelId));
                context.Response.Clear();
            }
        throw unavailable ?? CreateNotFoundError(
            revisions, $"this network stores no file of {revisions[0].Model} with the digest {digest}");
    }

    private async Task<bool> TrySendBlobAsync(HttpContext context, ServedModelRevision revision, Hash256 hash)
    {
        if (revision.FindByHash(hash) is { } file)
        {
            var named = revision.Revision;
            await files.HandleAsync(context, revision, new("resolve", named.Model, named.Commit, file.File.Path));
            return true;
        }
        var config = OllamaImage.CreateAll(revision, state).SelectMany(image => image.GeneratedBlobs)
            .FirstOrDefault(blob => Hash256.Compute(blob) == hash);
        if (config is null) return false;
        await ModelFileRequestHandler.SendBytesAsync(context, config, $"\"{hash}\"");
        return true;
    }

    // Ollama downloads a blob from the response's Location, and fails without one even if the status is 200.
    private static void SetLocationOnSuccess(HttpContext context, string[] parts) => context.Response.OnStarting(() =>
    {
        if (context.Response.StatusCode == StatusCodes.Status200OK)
            context.Response.Headers.Location = $"/{ProxiedHubRoutes.FormatPath(parts)}";
        return Task.CompletedTask;
    });

    private static bool HasTag(ModelRevision revision, string tag) =>
        OllamaImage.GetAdoptedTag(revision) is { } own
        && revision.Refs.Select(one => one.Name).Append(own).Contains(tag, StringComparer.OrdinalIgnoreCase);

    private static ModelEndpointException CreateNotFoundError(
        IReadOnlyList<ModelRevision> revisions, string message) =>
        new(StatusCodes.Status404NotFound, "EntryNotFound", message)
        {
            IsUncatalogued = !ServedModelRevision.IsFromOllamaRegistry(revisions[0]),
        };
}
