using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.RegularExpressions;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using WeightSwarm.Control.Replies;
using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.V1;
using WeightSwarm.Web;
using WeightSwarm.Web.Dashboard.Markup;
using WeightSwarm.Web.Dashboard.Sections;
using WeightSwarm.Web.Http;

namespace WeightSwarm.Tests.Web.Dashboard;

/// <summary>The buttons and commands for the choices of a remedy.</summary>
public sealed class RemedyMarkupTests
{
    [Fact]
    public async Task EveryKind_HasAButton_WhoseRouteIsMapped()
    {
        var builder = WebApplication.CreateEmptyBuilder(new());
        builder.WebHost.UseKestrelCore();
        builder.Services.AddRoutingCore();
        await using var app = builder.Build();
        foreach (var type in new ServiceCollection().AddWeb().Select(service => service.ServiceType))
            if (type.IsClass && type.IsAssignableTo(typeof(IHttpRouteProvider))) CreateProvider(type).Map(app);
        var routes = ((IEndpointRouteBuilder)app).DataSources.SelectMany(source => source.Endpoints)
            .OfType<RouteEndpoint>().Select(route => Regex.Replace(route.RoutePattern.RawText!, "{.*?}", "x")).ToList();

        Assert.All(Enum.GetValues<RemedyActionKind>(), kind =>
        {
            var action = new RemedyAction(kind, "status", "Press") { Subjects = ["x"] };
            var html = Render(action.AsButton(), isOwner: true);
            Assert.Contains(">Press</", html, StringComparison.Ordinal);
            Assert.Single(routes, route => route == Regex.Match(html, " (?:action|href)=\"([^\"?#]+)").Groups[1].Value);
        });
    }

    [Fact]
    public void LostModel_IsShownByName_WithoutACommand()
    {
        var remedies = LostModelRemedy.Format(new string('a', 64), awaitsHolders: false, "org/model");
        var text = Regex.Replace(Render(remedies, isOwner: true), "<[^>]*>", " ");
        Assert.Matches("(?s)Bring org/model back.*Withdraw org/model", text);
        Assert.DoesNotMatch("aaaa|`|weightswarm", text);
    }

    [Theory]
    [InlineData(true, false)]
    [InlineData(false, true)]
    public void User_WithoutTheRight_GetsTheCommand(bool isOwner, bool canWithdraw)
    {
        var html = Render(RiskyRemedy.Withdraw("abc", "org/model", canWithdraw), isOwner);
        Assert.Contains("<code>weightswarm withdraw abc</code>", html, StringComparison.Ordinal);
        Assert.DoesNotContain("<form", html, StringComparison.Ordinal);
    }

    [Fact]
    public void ButtonWithoutText_AddsNothingForATerminalOrAReader()
    {
        var remedies = RemedyAction.Verify.AsButton().Or("Wait").Or(RemedyAction.Invite.AsButton());
        Assert.Equal("Wait", remedies.Text);
        Assert.Equal(Render("Wait", isOwner: false), Render(remedies, isOwner: false));
    }

    [Fact]
    public void Overview_OpensADanger_AndTakesNoButtonFromASentence()
    {
        var problem = new Diagnostic(
            new DiagnosticKind("test", Severity.Danger, "it is bad"), "", "See `this`", "Run `weightswarm invite`");
        var node = new StatusReply { Troubles = { DiagnosticMapper.Map(problem) } };
        var html = $"{OverviewHeadlineSection.Render(node, DashboardActionControls.Owner, DateTimeOffset.UnixEpoch)}";
        Assert.Contains("<details open>", html, StringComparison.Ordinal);
        Assert.DoesNotMatch("<form|`|&#x60;", html);
    }

    // Mapping a route may take a delegate from a dependency, but calls none.
    private static IHttpRouteProvider CreateProvider(Type type)
    {
        var provider = RuntimeHelpers.GetUninitializedObject(type);
        foreach (var field in type.GetFields(BindingFlags.Instance | BindingFlags.NonPublic))
            if (field.FieldType is { IsAbstract: false, IsArray: false, Namespace: { } name } dependency
                && name.StartsWith("WeightSwarm", StringComparison.Ordinal))
                field.SetValue(provider, RuntimeHelpers.GetUninitializedObject(dependency));
        return (IHttpRouteProvider)provider;
    }

    private static string Render(RemedyList remedies, bool isOwner) =>
        RemedyMarkup.Render(DiagnosticMapper.Map(remedies), new DashboardActionControls(isOwner)).ToString();
}
