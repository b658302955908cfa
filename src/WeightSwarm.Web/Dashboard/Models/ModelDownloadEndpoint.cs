using System.IO.Compression;
using System.IO.Pipelines;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using WeightSwarm.Control.Lookup;
using WeightSwarm.Control.Server;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Export.Endpoint;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.Networking.Origins;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.Web.Http;

namespace WeightSwarm.Web.Dashboard.Models;

/// <summary>
/// Sends a signed-in browser one file of a model, or all as a ZIP archive. As on the Hugging Face endpoint, each piece
/// is verified before it is sent, and those that this node lacks are fetched on demand.
/// </summary>
internal sealed class ModelDownloadEndpoint(
    SwarmHandle swarm, ModelContentProvider metadata, ModelFileRequestHandler files,
    VerifiedFileStreamer streamer, ServedModelLibrary library, ModelLookup lookup) : IHttpRouteProvider
{
    public static string GetArchiveUrl(string model) => $"/models/{model}/zip";

    public static string GetFileUrl(string model, string path) =>
        $"/models/{model}/file?path={Uri.EscapeDataString(path)}";

    /// <summary>Resolves the name in a URL. Pages link to a model by its ID, which shows its latest commit.</summary>
    public static async Task<(ResolvedName Name, ModelCommit Commit)> FindAsync(
        ModelLookup lookup, string segment, CancellationToken cancellation)
    {
        var name = await lookup.FindCataloguedAsync(Uri.UnescapeDataString(segment), cancellation);
        var isWholeEntry = segment.All(char.IsAsciiHexDigit) || !name.Rivals.IsEmpty;
        return (name, isWholeEntry ? name.RequireEntries()[0].GetLatestCommit() : name.RequireCommit());
    }

    public void Map(WebApplication app)
    {
        app.MapGet("/models/{model}/zip", context => SendAsync(context, SendArchiveAsync));
        app.MapGet("/models/{model}/file", context => SendAsync(context, SendFileAsync));
    }

    private async Task SendAsync(HttpContext context, Func<HttpContext, List<ServedModelFile>, Task> send)
    {
        var isOwner = DashboardWriteAuthorizer.IsOwner(context);
        try
        {
            if (!isOwner)
                throw new CommandException(ErrorCode.NotLetIn, "you must sign in to download: run `weightswarm open`");
            DashboardPageSender.SetSecurityHeaders(context.Response);
            context.Response.Headers.CacheControl = "no-store";
            var model = $"{context.Request.RouteValues["model"]}";
            await send(context, await ListFilesAsync(model, context.RequestAborted));
        }
        catch (Exception e) when (ToExpectedError(e) is { } error)
        {
            // Ending the response normally would make a truncated download look complete.
            if (context.Response.HasStarted) context.Abort();
            else
            {
                context.Response.Clear();
                // The message may quote a file name, which whoever added the model chose.
                if (isOwner) error = new CommandException(error, PlainText.Sanitise(error.Message));
                await DashboardPageSender.SendAsync(context, DashboardPage.FromError(error, isOwner));
            }
        }
    }

    private static CommandException? ToExpectedError(Exception e) => e switch
    {
        ModelEndpointException { IsMismatch: true } =>
            new(ErrorCode.VerificationFailed, e.Message),
        ModelEndpointException => new(ErrorCode.Unavailable, e.Message),
        _ => ControlService.ToExpectedError(e),
    };

    private async Task<List<ServedModelFile>> ListFilesAsync(string model, CancellationToken cancellation)
    {
        var (name, commit) = await FindAsync(lookup, model, cancellation);
        var holders = await swarm.GetHoldersAsync(commit.ModelId, cancellation);
        var (content, problem) = await metadata.GetAsync(commit, holders, cancellation);
        return content is null ? throw new CommandException(ErrorCode.NoMetainfo, problem)
            : [.. (await library.GetFilesAsync(content, holders, cancellation))
                .Where(file => name.Files.IsEmpty || name.Files.Any(glob => glob.Matches(file.File.Path)))];
    }

    private Task SendFileAsync(HttpContext context, List<ServedModelFile> all)
    {
        var path = context.Request.Query["path"].ToString();
        var file = all.Find(file => file.File.Path == path) ?? throw new CommandException(
            ErrorCode.NoSuchFile, $"this model has no file '{path}': its page lists the files");
        SetFileName(context.Response, path.Split('/')[^1]);
        return files.SendAsync(context, file);
    }

    private async Task SendArchiveAsync(HttpContext context, List<ServedModelFile> all)
    {
        // An error can be shown only before the first byte.
        foreach (var file in all) await streamer.CheckAsync(file, mayFetch: true, context);
        var folder = all[0].Content.Entry.Model.Split('/')[^1];
        SetFileName(context.Response, $"{folder}.zip");
        context.Response.ContentType = "application/zip";
        // The archive is not disposed after a failure, which would write an index for its incomplete contents.
        var archive = await ZipArchive.CreateAsync(
            context.Response.BodyWriter.AsStream(leaveOpen: true), ZipArchiveMode.Create, leaveOpen: true,
            entryNameEncoding: null, context.RequestAborted);
        foreach (var file in all)
        {
            var entry = archive.CreateEntry($"{folder}/{file.File.Path}", CompressionLevel.NoCompression);
            var output = await entry.OpenAsync(context.RequestAborted);
            if (ByteRange.Parse(null, file.File.Bytes) is { } whole)
                await streamer.SendAsync(file, whole, context, PipeWriter.Create(output));
            await output.DisposeAsync();
        }
        await archive.DisposeAsync();
    }

    private static void SetFileName(HttpResponse response, string name) =>
        response.Headers.ContentDisposition = $"attachment; filename*=UTF-8''{Uri.EscapeDataString(name)}";
}
