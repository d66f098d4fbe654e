namespace Predastore.Actors.Raft.Mirror;

/// <summary>The copies that a voter has on its own drives, and how many it could have.</summary>
internal readonly record struct VoterMirrors(uint Node, int Copies, int Possible);

/// <summary>
/// Decides which voters mirror their replica. A voter fails only with all its copies, so the quorum is as strong as its weakest
/// voters together. Every mirror costs a sync for each write, so there are no more than the parity requires. Pure.
/// </summary>
public static class MirrorPlan
{
    /// <summary>How many drives can fail, whichever they are, while a quorum remains; -1 if there is none.</summary>
    /// <param name="copies">Of each voter; 0 for one that is unavailable.</param>
    public static int DisksSpared(IReadOnlyCollection<int> copies) => copies.Order().Take((copies.Count + 1) / 2).Sum() - 1;

    /// <summary>The copies that a voter should have. It keeps surplus ones until the other voters have theirs.</summary>
    internal static int CopiesOf(uint node, IEnumerable<VoterMirrors> all, int parity)
    {
        VoterMirrors[] voters = [.. all.OrderBy(voter => voter.Node)];
        int[] plan = [.. voters.Select(voter => Math.Clamp(voter.Possible, 1, parity + 1))];
        int goal = Math.Min(parity, DisksSpared(plan));
        for (int level = parity + 1; level > 1; level--)
        {
            for (int at = plan.Length - 1; at >= 0; at--)
            {
                if (plan[at] == level && DisksSpared([.. plan[..at], level - 1, .. plan[(at + 1)..]]) >= goal)
                    plan[at]--;
            }
        }

        int own = Array.FindIndex(voters, voter => voter.Node == node);
        return voters.Where((voter, at) => voter.Copies < plan[at]).Any()
            ? Math.Max(plan[own], Math.Min(voters[own].Copies, voters[own].Possible))
            : plan[own];
    }
}
