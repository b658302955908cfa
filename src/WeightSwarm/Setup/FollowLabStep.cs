using WeightSwarm.Cli.Commands;
using WeightSwarm.Control.Adding;
using WeightSwarm.V1;

namespace WeightSwarm.Cli.Setup;

/// <summary>Offers a founder to fill the donated space with a lab's models, through <c>follow</c>.</summary>
internal sealed class FollowLabStep(CliSession session, SetupPrompt prompt)
{
    public async Task RunAsync(StatusReply status)
    {
        if (!prompt.IsInteractive || !LabOffer.AppliesTo(status)) return;
        prompt.Introduce(LabOffer.Explanation);
        // A misspelt lab or a declined preview leads back to the question.
        await prompt.RetryAsync(async () =>
        {
            var lab = await prompt.AskAsync(
                $"Lab to follow, such as {LabOffer.Example}, or 'none'", SetupOptions.None);
            if (lab.Equals(SetupOptions.None, StringComparison.OrdinalIgnoreCase)) return;
            await FollowCommand.PreviewAndFollowAsync(session, lab, LabOffer.GetBudget(status));
        });
    }
}
