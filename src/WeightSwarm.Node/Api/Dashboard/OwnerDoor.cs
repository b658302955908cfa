using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using WeightSwarm.Node.Api.Dashboard.Markup;
using WeightSwarm.Node.Api.Http;

namespace WeightSwarm.Node.Api.Dashboard;

/// <summary>Where the link of <c>weightswarm open</c> leads: its key becomes a cookie, and leaves the address
/// bar.</summary>
internal sealed class OwnerDoor(OwnerPass pass) : IWebPart
{
    /// <inheritdoc/>
    public void Map(WebApplication app) => app.Use((context, next) =>
        context.Request.Path == "/" && context.Request.Query[OwnerPass.KeyName] is [{ Length: > 0 } key]
            ? EnterAsync(context, key) : next(context));

    private Task EnterAsync(HttpContext context, string key)
    {
        if (pass.Admit(context, key) is not { } scope)
            return PageResponse.SendAsync(context, StatusCodes.Status403Forbidden, new Page("Used link", Html.Of($"""
                <section class="answer care"><h1>This link has been used.</h1>
                <p class="lead">It opens the pages once, within ten minutes. {Commands.In("`weightswarm open`")} makes a
                new one. <a href="/">Looking is open to you</a> without it.</p></section>
                """)));
        // A redirect would belong to whoever led here, and so come without the cookie.
        context.Response.Headers["Refresh"] = $"0; url={scope}/";
        return PageResponse.SendAsync(context, StatusCodes.Status200OK, new Page("Come in", Html.Of($"""
            <section class="answer well"><h1>Come in</h1>
            <p class="lead"><a href="{scope}/">To the overview</a></p></section>
            """)));
    }
}
