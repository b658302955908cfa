using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.Web.Http;

namespace WeightSwarm.Web.Dashboard;

/// <summary>Answers the requests that match no route.</summary>
internal sealed class NotFoundPage : IHttpRouteProvider
{
    public void Map(WebApplication app) => app.Use((context, next) => context.GetEndpoint() is not null ? next(context)
        : DashboardPageSender.SendAsync(context, DashboardPage.FromError(
            new CommandException(ErrorCode.NotFound, "the dashboard has no page at this address"),
            DashboardWriteAuthorizer.IsOwner(context))));
}
