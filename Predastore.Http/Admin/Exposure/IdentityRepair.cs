using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Http.Admin.Users;
using Predastore.Http.Iam;
using Predastore.Http.Identity;
using Predastore.Http.Policies;
using Predastore.Http.PolicyRows;
using Predastore.Http.Requests;
using Predastore.Shards;

namespace Predastore.Http.Admin.Exposure;

/// <summary>The part of the repair for managed policies and the policies of access keys, in all accounts.</summary>
internal sealed class IdentityRepair(Gate gate, AccessRepairRequest asked, IMinioOrigins minio)
{
    private const string All = "*";

    /// <exception cref="AdminException">The request names a policy that does not exist. Nothing was changed.</exception>
    public async Task<List<AccessFinding>> RunAsync(AdminCaller caller, CancellationToken cancel)
    {
        HashSet<string> named = [.. asked.Policies ?? []], unknown = [.. named.Where(name => name != All)];
        List<(IdentityRow Row, NarrowedPolicy Repair)> found = [];
        foreach (IdentityType kind in (IdentityType[])[IdentityType.IdentityPolicy, IdentityType.IdentityKey])
        {
            await foreach (IdentityRow row in gate.Store.ListIdentitiesAsync(new() { Kind = kind, AllAccounts = true }, cancel))
            {
                unknown.Remove(NameOf(row));
                if (TextOf(row) is { IsEmpty: false } text && minio.Narrow(null, text.ToStringUtf8()) is { } repair)
                    found.Add((row, repair));
            }
        }

        if (unknown.Count > 0)
            throw new AdminException(AdminFault.NotFound, $"There is no policy or access key named {unknown.First()}.");
        List<AccessFinding> findings = [];
        foreach ((IdentityRow row, NarrowedPolicy repair) in found)
        {
            string kind = row.Kind == IdentityType.IdentityKey ? "key" : "policy";
            var finding = new AccessFinding(kind, NameOf(row), row.Account, AccessFinding.Repairable, repair.Reason)
            {
                Before = TextOf(row).ToStringUtf8(),
                After = repair.Text,
            };
            if (!repair.IsCertain && !named.Contains(All) && !named.Contains(finding.Name))
            {
                string advice = $"If it came from MinIO or 'mc admin', add --policy {ShellText.Word(finding.Name)}.";
                findings.Add(finding with { State = AccessFinding.Unconfirmed, Advice = advice });
            }
            else
                findings.Add(asked.Apply ? await ReplaceAsync(row, finding, caller, cancel) : finding);
        }

        return findings;
    }

    private static string NameOf(IdentityRow row) => row.Kind == IdentityType.IdentityKey ? row.Id : row.Name;

    private static ByteString TextOf(IdentityRow row)
        => row.Kind == IdentityType.IdentityKey ? row.Document : PolicyTexts.Default(row).Text;

    private async Task<AccessFinding> ReplaceAsync(
        IdentityRow seen, AccessFinding finding, AdminCaller caller, CancellationToken cancel)
    {
        try
        {
            IamCaller admin = IdentityAdmin.CallerOf(caller, seen.Account) with { CopiesPolicies = true };
            await new IamApi(gate).RunAsync(admin, "RepairPolicy", new Dictionary<string, string>(), ChangeAsync, cancel);
            return finding with { State = AccessFinding.Repaired };
        }
        catch (IamError error)
        {
            return finding with { State = AccessFinding.Failed, Advice = error.Message };
        }

        async Task<object?[]> ChangeAsync(IamCall call)
        {
            call.Target = $"{finding.Kind} {finding.Name}";
            if (await call.FindAsync(seen.Kind, [seen.Id]) is not [var row] || TextOf(row) != TextOf(seen))
                throw IamError.Invalid(AccessRepair.ChangedMeanwhile);
            ByteString text = PolicyActions.Checked(finding.After!, PolicyKind.Identity);
            if (row.Kind == IdentityType.IdentityKey)
                row.Document = text;
            else
                PolicyActions.Renew(row, text, call.NowMs);
            call.Put(row);
            return [];
        }
    }
}
