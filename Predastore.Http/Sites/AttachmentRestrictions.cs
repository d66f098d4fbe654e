using System.Security.Cryptography;
using Google.Protobuf;
using Google.Protobuf.Collections;
using Predastore.Actors.Metadata;
using Predastore.Actors.Sites;
using Predastore.Http.Iam;
using Predastore.Http.Identity;
using Predastore.Http.Policies;
using Predastore.Http.PolicyRows;

namespace Predastore.Http.Sites;

/// <summary>
/// <see cref="RejoinedSettings"/> for the policies and groups of a user, group or role. It keeps only those that it has at both
/// sites. The others may deny something, so their Deny statements become inline policies.
/// </summary>
/// <param name="call">One attempt.</param>
/// <param name="change">The former primary's row.</param>
/// <param name="ours">The row that is changed.</param>
internal sealed class AttachmentRestrictions(IamCall call, RejoinedSetting change, IdentityRow ours)
{
    private static readonly ByteString DenyAll = CommonPolicy.DenyAll(PolicyKind.Identity);

    private readonly IdentityRow _theirs = change.Setting.Identity;
    private readonly List<string> _done = [];

    /// <summary>Returns a sentence for each change.</summary>
    public async Task<List<string>> ApplyAsync()
    {
        foreach (string name in ours.Inline.Concat(_theirs.Inline).Select(one => one.Name).Distinct().ToList())
        {
            ByteString text = TextOf(ours, name), common = CommonPolicy.Of(text, TextOf(_theirs, name), PolicyKind.Identity);
            if (common == text)
                continue;
            SetInline(name, common);
            _done.Add($"Its policy {name} {(common.IsEmpty ? "is removed" : "now allows only what it allowed at both sites")}.");
        }

        await RestrictAsync(IdentityType.IdentityPolicy, ours.Policies, _theirs.Policies);
        await RestrictAsync(IdentityType.IdentityGroup, ours.Groups, _theirs.Groups);
        if (_theirs.Boundary.Length == 0 || _theirs.Boundary == ours.Boundary)
            return _done;
        if (ours.Boundary.Length == 0 && (BuiltInPolicies.Find(_theirs.Boundary) is not null
            || (await call.FindAsync(IdentityType.IdentityPolicy, [_theirs.Boundary])).Count > 0))
        {
            ours.Boundary = _theirs.Boundary;
            _done.Add("It has the former primary's permissions boundary.");
        }
        else
        {
            KeepDenies("its permissions boundary at the former primary", [DenyAll]);
        }

        return _done;
    }

    private static ByteString TextOf(IdentityRow holder, string name)
        => holder.Inline.FirstOrDefault(one => one.Name == name)?.Text ?? ByteString.Empty;

    private async Task RestrictAsync(IdentityType kind, RepeatedField<string> here, RepeatedField<string> there)
    {
        foreach (string id in there.Except(here))
        {
            (string name, List<ByteString> texts) = await ReadAsync(kind, id, isTheirs: true);
            KeepDenies(name, texts);
        }

        foreach (string id in here.Except(there).ToList())
        {
            (string name, List<ByteString> texts) = await ReadAsync(kind, id, isTheirs: false);
            if (texts.Contains(DenyAll) || (texts.Count > 0 && texts.TrueForAll(text => CommonPolicy.DeniesOf(text) == text)))
                continue;
            here.Remove(id);
            _done.Add($"It no longer has {name}.");
            KeepDenies(name, texts);
        }
    }

    // The policies that an attachment brings. One that only the former primary knows may deny anything.
    private async Task<(string Name, List<ByteString> Texts)> ReadAsync(IdentityType kind, string id, bool isTheirs)
    {
        if (BuiltInPolicies.Find(id) is { } builtIn)
            return ($"the policy {builtIn.Name}", [ByteString.CopyFromUtf8(builtIn.Text)]);
        IdentityRow? row = (isTheirs ? change.Others : [])
            .FirstOrDefault(one => !one.Gone && one.Identity?.Kind == kind && one.Identity.Id == id)?.Identity
            ?? (await call.FindAsync(kind, [id])).FirstOrDefault();
        string name = $"the {Arns.NameOf(kind)} {row?.Name ?? id}";
        if (row is null or { Inactive: true })
            return (name, [DenyAll]);
        if (kind == IdentityType.IdentityPolicy)
            return (name, [PolicyTexts.Default(row).Text]);
        List<ByteString> texts = [.. row.Inline.Select(one => one.Text)];
        foreach (string policy in row.Policies)
            texts.AddRange((await ReadAsync(IdentityType.IdentityPolicy, policy, isTheirs)).Texts);
        return (name, texts);
    }

    private void KeepDenies(string source, List<ByteString> texts)
    {
        foreach (ByteString denies in texts.Select(CommonPolicy.DeniesOf).Where(text => !text.IsEmpty))
        {
            string name = $"rejoin-{Convert.ToHexStringLower(SHA256.HashData(denies.Span), 0, 4)}";
            if (TextOf(ours, name) == denies)
                continue;
            SetInline(name, denies);
            _done.Add(denies == DenyAll
                ? $"The inline policy {name} denies it everything, because of {source}."
                : $"The inline policy {name} has the Deny statements of {source}.");
        }
    }

    private void SetInline(string name, ByteString text)
    {
        if (ours.Inline.FirstOrDefault(one => one.Name == name) is { } old)
            ours.Inline.Remove(old);
        if (!text.IsEmpty)
            ours.Inline.Add(new NamedPolicy { Name = name, Text = text });
    }
}
