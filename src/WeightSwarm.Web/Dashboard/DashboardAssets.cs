using System.Collections.Frozen;
using System.Security.Cryptography;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using WeightSwarm.Web.Http;

namespace WeightSwarm.Web.Dashboard;

/// <summary>Serves the embedded style sheets, script and images under /assets/.</summary>
internal sealed class DashboardAssets : IHttpRouteProvider
{
    private const string Folder = "Assets/", Route = "/assets/{name}";

    private static readonly FrozenDictionary<string, Asset> _assets = typeof(DashboardAssets).Assembly
        .GetManifestResourceNames().Where(name => name.StartsWith(Folder, StringComparison.Ordinal))
        .ToFrozenDictionary(name => name[Folder.Length..], Read);

    private sealed record Asset(byte[] Bytes, string Type, string Version);

    /// <summary>Returns an asset's URL, which changes with its content so that browsers can cache it.</summary>
    public static string GetUrl(string name) => $"/assets/{name}?{_assets[name].Version}";

    public static byte[] GetBytes(string name) => _assets[name].Bytes;

    /// <summary>Whether routing has chosen an asset. A path is not enough, as a model's may start alike.</summary>
    public static bool IsRequested(HttpRequest request) =>
        request.HttpContext.GetEndpoint() is RouteEndpoint { RoutePattern.RawText: Route };

    public void Map(WebApplication app) => app.MapGet(Route, context =>
    {
        if (context.Request.RouteValues["name"] is not string name || !_assets.TryGetValue(name, out var asset))
        {
            context.Response.StatusCode = StatusCodes.Status404NotFound;
            return Task.CompletedTask;
        }
        var isCurrentVersion = context.Request.QueryString.Value == "?" + asset.Version;
        DashboardPageSender.SetSecurityHeaders(context.Response);
        context.Response.Headers.CacheControl = isCurrentVersion ? "public, max-age=31536000, immutable" : "no-cache";
        context.Response.ContentType = asset.Type;
        context.Response.ContentLength = asset.Bytes.Length;
        return context.Response.Body.WriteAsync(asset.Bytes, context.RequestAborted).AsTask();
    });

    private static Asset Read(string resource)
    {
        using var stream = typeof(DashboardAssets).Assembly.GetManifestResourceStream(resource)!;
        var bytes = new byte[stream.Length];
        stream.ReadExactly(bytes);
        var type = Path.GetExtension(resource) switch
        {
            ".css" => "text/css; charset=utf-8",
            ".js" => "text/javascript; charset=utf-8",
            ".svg" => "image/svg+xml",
            _ => "application/octet-stream",
        };
        return new Asset(bytes, type, Convert.ToHexStringLower(SHA256.HashData(bytes).AsSpan(0, 6)));
    }
}
