using WeightSwarm.Node.Monitoring.Diagnostics;
using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.Web.Dashboard.Markup;

namespace WeightSwarm.Web.Dashboard.Remedies;

/// <summary>
/// Finds a pressed button among the choices of the current problems, so that an old page or an edited form cannot do
/// what the dashboard offers only as a remedy.
/// </summary>
internal sealed class CurrentRemedies(DiagnosticCollector diagnostics)
{
    /// <summary>Returns the action with the form's subjects; null if no problem offers it.</summary>
    public async Task<RemedyAction?> FindAsync(RemedyActionKind kind, FormValues form, CancellationToken cancellation)
    {
        var subjects = form.GetAll(RemedyMarkup.SubjectField);
        return (await diagnostics.CheckAsync(cancellation))
            .SelectMany(problem => problem.Remedies.Choices).Select(choice => choice.Action).OfType<RemedyAction>()
            .FirstOrDefault(action => action.Kind == kind && action.Subjects.SequenceEqual(subjects));
    }

    /// <exception cref="CommandException">No problem offers the action.</exception>
    public async Task<RemedyAction> RequireAsync(
        RemedyActionKind kind, FormValues form, CancellationToken cancellation) =>
        await FindAsync(kind, form, cancellation) ?? throw new CommandException(
            ErrorCode.Changed, "nothing was done, because that problem has changed or gone");
}
