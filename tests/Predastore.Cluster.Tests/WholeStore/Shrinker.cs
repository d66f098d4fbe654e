namespace Predastore.Cluster.Tests.WholeStore;

/// <summary>Drops the steps that a failure does not need: first whole kinds of step, and then ever smaller ranges.</summary>
internal static class Shrinker
{
    /// <param name="steps">Steps that fail.</param>
    /// <param name="failsAsync">Runs some of them. Returns null if there is no time left.</param>
    public static async Task<IReadOnlyList<Step>> ShrinkAsync(
        IReadOnlyList<Step> steps, Func<IReadOnlyList<Step>, Task<bool?>> failsAsync)
    {
        // Slow kinds go first, so that the other attempts are quick.
        Step[][] kinds
            = [.. steps.GroupBy(step => step.Operation).OrderBy(kind => -kind.Key.Seconds).Select(kind => kind.ToArray())];
        foreach (bool dropsKinds in new[] { true, false })
        {
            Step[][] units = dropsKinds ? kinds : [.. steps.Select(step => new[] { step })];
            for (int size = (units.Length + 1) / 2; size > 0; size /= 2)
            {
                foreach (Step[][] chunk in units.Chunk(size))
                {
                    Step[] rest = [.. steps.Except(chunk.SelectMany(unit => unit))];
                    if (rest.Length == steps.Count)
                        continue;
                    if (await failsAsync(rest) is not { } fails)
                        return steps;
                    steps = fails ? rest : steps;
                }
            }
        }

        return steps;
    }
}
