using System.Security.Cryptography;
using System.Text;

namespace Predastore.Http.Admin.Imports;

/// <summary>What an import does with a value that differs from that of the source.</summary>
internal enum ImportVerdict
{
    /// <summary>Only the source has changed it.</summary>
    Take,

    /// <summary>Only this store has changed it.</summary>
    Keep,

    /// <summary>Both have, or nobody can tell.</summary>
    Dispute,
}

/// <summary>
/// A difference alone does not say who has taken access away: the source since the last import, or an administrator of this
/// store. So each imported item has a <b>fact</b> for each of its values, with hashes of what both stores had then. An empty
/// value is an absent one, and a value that both lacked needs no fact. For one comparison of one item.
/// </summary>
/// <param name="facts">Empty if none were recorded, as below feature level 7.</param>
internal sealed class ImportBasis(IEnumerable<KeyValuePair<string, string>> facts)
{
    private const string Recorded = "recorded", Unknown = "?";
    private const int HashBytes = 8;

    private readonly SortedDictionary<string, string> _facts = new(facts.ToDictionary(), StringComparer.Ordinal);

    /// <summary>True if the source wins every difference.</summary>
    public bool Overwrites { get; init; }

    /// <summary>False if the facts may be those of another source. Nothing is taken then.</summary>
    public bool IsOfSource { get; init; }

    /// <summary>True if this store is known not to have changed the item. It then needs no facts.</summary>
    public bool IsUnedited { get; init; }

    public bool HasTaken { get; private set; }

    public bool HasDispute { get; private set; }

    /// <summary>The facts to record.</summary>
    public IReadOnlyDictionary<string, string> Facts => new SortedDictionary<string, string>(_facts, StringComparer.Ordinal)
    {
        [Recorded] = "",
    };

    /// <summary>Decides one value, and updates its fact on the assumption that a taken value is stored as it is.</summary>
    /// <param name="name">The name of the value.</param>
    /// <param name="source">What the source has.</param>
    /// <param name="local">What this store has.</param>
    /// <param name="isSame">True if both mean the same.</param>
    /// <param name="withoutFacts">The verdict if nothing is known about either side.</param>
    public bool Takes(string name, string source, string local, bool isSame, ImportVerdict withoutFacts = ImportVerdict.Dispute)
    {
        ImportVerdict verdict = isSame ? ImportVerdict.Keep : Decide(name, source, local, withoutFacts);
        HasTaken |= verdict == ImportVerdict.Take;
        if (isSame || verdict == ImportVerdict.Take)
            Agree(name, source, isSame ? local : source);
        else if (verdict == ImportVerdict.Dispute)
            Dispute(name);
        else if (!_facts.ContainsKey(Recorded))
            Disagree(name, source);
        return verdict == ImportVerdict.Take;
    }

    /// <summary>Merges the attached policies or the groups of an identity, each on its own.</summary>
    public List<string> Merge(string kind, IReadOnlyList<string> source, IReadOnlyList<string> local)
    {
        (HashSet<string> theirs, HashSet<string> ours, string prefix) = ([.. source], [.. local], $"{kind} ");
        string[] former = [.. _facts.Keys.Where(name => name.StartsWith(prefix, StringComparison.Ordinal))
            .Select(name => name[prefix.Length..])];
        return [.. source.Union(local).Union(former).Where(id =>
        {
            (bool there, bool here) = (theirs.Contains(id), ours.Contains(id));
            return Takes(prefix + id, there ? id : "", here ? id : "", there == here) ? there : here;
        })];
    }

    /// <summary>Both stores have the value, each in its own form.</summary>
    public void Agree(string name, string source, string local)
    {
        if (source.Length + local.Length == 0)
            _facts.Remove(name);
        else
            _facts[name] = $"{Hash(source)} {Hash(local)}";
    }

    /// <summary>This store keeps its own value, until the source changes too.</summary>
    public void Disagree(string name, string source) => _facts[name] = $"{Hash(source)} {Unknown}";

    /// <summary>The value stays in dispute until both stores have the same.</summary>
    public void Dispute(string name) => (_facts[name], HasDispute) = ($"{Unknown} {Unknown}", true);

    public bool IsInDispute(string name) => FactOf(name) is [Unknown, _];

    /// <summary>True unless the source is known to have lacked a value.</summary>
    public bool MayHaveHad(string name) => FactOf(name) is not [var source, _] || source.Length > 0;

    private static string Hash(string value)
        => value.Length == 0 ? "" : Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(value)), 0, HashBytes);

    private string[]? FactOf(string name)
        => _facts.TryGetValue(name, out string? fact) ? fact.Split(' ') : _facts.ContainsKey(Recorded) ? ["", ""] : null;

    private ImportVerdict Decide(string name, string source, string local, ImportVerdict withoutFacts)
    {
        if (Overwrites)
            return ImportVerdict.Take;
        ImportVerdict verdict = FactOf(name) is not [var theirs, var ours]
            ? IsUnedited ? ImportVerdict.Take : withoutFacts
            : (theirs != Hash(source), ours != Hash(local)) switch
            {
                (true, false) => ImportVerdict.Take,
                (false, true) => ImportVerdict.Keep,
                _ => ImportVerdict.Dispute,
            };
        return verdict == ImportVerdict.Take && !IsOfSource ? ImportVerdict.Dispute : verdict;
    }
}
