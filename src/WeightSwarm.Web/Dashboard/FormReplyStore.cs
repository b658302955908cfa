using System.Security.Cryptography;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.Web.Http;

namespace WeightSwarm.Web.Dashboard;

/// <summary>
/// Keeps the latest pages that answered forms, each at a URL of its own. Back and reload then show such a page again,
/// instead of posting the form again. Only the session that posted the form can read its page. Thread-safe.
/// </summary>
internal sealed class FormReplyStore : IHttpRouteProvider
{
    // In characters. The largest page, a list of 10,000 files, has about three million.
    private const int MaxTotalSize = 8 << 20, MinSize = 8 << 10;

    private readonly Queue<Reply> _replies = [];
    private readonly Lock _lock = new();

    private sealed record Reply(PathString Url, int Status, DashboardPage Page);

    public void Map(WebApplication app)
    {
        app.Use((context, next) =>
        {
            context.Features.Set(this);
            return next(context);
        });
        app.MapGet("/do/{action}/{id}", SendAsync);
    }

    /// <summary>Keeps the answer to the owner's form, and returns its path within the session.</summary>
    public string Add(HttpRequest request, int status, DashboardPage page)
    {
        var path = request.Path.Add($"/{RandomNumberGenerator.GetHexString(32, lowercase: true)}");
        lock (_lock)
        {
            _replies.Enqueue(new Reply(request.PathBase + path, status, page));
            while (_replies.Count > 1 && _replies.Sum(GetSize) > MaxTotalSize) _replies.Dequeue();
        }
        return path;
    }

    private static int GetSize(Reply reply) => Math.Max(MinSize, reply.Page.Main.ToString().Length);

    private Task SendAsync(HttpContext context)
    {
        var url = context.Request.PathBase + context.Request.Path;
        var isOwner = DashboardWriteAuthorizer.IsOwner(context);
        Reply? reply;
        lock (_lock) reply = _replies.FirstOrDefault(one => one.Url == url);
        if (reply is not null && isOwner) return DashboardPageSender.SendAsync(context, reply.Status, reply.Page);
        var expired = new CommandException(
            ErrorCode.NotFound, "this page answered a form, and has expired; loading it again has changed nothing");
        return DashboardPageSender.SendAsync(context, DashboardPage.FromError(expired, isOwner));
    }
}
