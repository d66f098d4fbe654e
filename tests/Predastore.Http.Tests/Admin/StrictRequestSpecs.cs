using System.Text;
using Predastore.Http.Admin;
using Predastore.Http.Admin.Events;
using Predastore.Http.Admin.MasterKeys;
using Predastore.Http.Admin.Users;
using Predastore.Http.Iam;
using Predastore.Http.Requests;

namespace Predastore.Http.Tests.Admin;

public sealed class StrictRequestSpecs
{
    [Fact]
    public void Every_change_should_refuse_an_unknown_field()
    {
        AdminContract[] changes = [.. AdminContracts.All.Where(contract => contract.Changes)];

        Assert.True(changes.Length > 60);
        Assert.All(changes, contract => Assert.Contains("no field misspelt.", RefusalOf(contract, "{'misspelt': 1}")));
    }

    [Theory]
    [InlineData("{'dry_run': true}", "no field dry_run. The fields are: account, dryRun, replace, items.")]
    [InlineData("{'DryRun': true}", "no field DryRun.")]
    [InlineData("{'dryRun': true, 'dryRun': false}", "dryRun")]
    [InlineData("{'items': [{'kind': 'user', 'name': 'a'}, {'kind': 'user', 'secret': 's'}]}", "no field items[1].secret.")]
    [InlineData("{'items': [{'name': 'a'}]}", "items[0].kind must be one of: policy, group, user, key, bucket.")]
    [InlineData("{'items': [{'kind': 'bucket', 'name': 'a', 'settings': {'any': 'text'}}], 'account': null}", null)]
    public void Import_should_name_the_field_that_it_would_ignore(string body, string? expected)
        => AssertRefusal(expected, RefusalOf(IdentityActions.Import, body));

    [Fact]
    public void Nested_record_should_be_strict_in_a_request_only()
    {
        Assert.Contains("no field target.later.", RefusalOf(EventActions.Set, "{'target': {'name': 'a', 'later': 1}}"));
        Assert.Equal("a", System.Text.Json.JsonSerializer.Deserialize(
            """{"targets": [{"target": {"name": "a", "later": 1}}]}""", EventActions.List.Answer)!.Targets[0].Target.Name);
    }

    [Fact]
    public void Lists_should_accept_the_fields_that_version_0_2_0_sends()
    {
        Assert.Null(RefusalOf(EventActions.List, "{'name': null, 'force': false, 'limit': 100, 'since': null, 'through': 0}"));
        Assert.Null(RefusalOf(MasterKeyActions.List, "{'key': null}"));
    }

    [Theory]
    [InlineData("CreateAccessKey", "'Username': 'ann'", "CreateAccessKey has no parameter Username.")]
    [InlineData("AddKey", "'MayRead': 'photos'", "no parameter MayRead.")]
    [InlineData("AddKey", "'MayRead.member.1': 'a', 'MayRead.member.3': 'b'", "no parameter MayRead.member.3.")]
    [InlineData("AddKey", "'MayRead.member.0': 'a'", "no parameter MayRead.member.0.")]
    [InlineData("AddKey", "'Policies.member.1': 'a'", "no parameter Policies.member.1.")]
    [InlineData("TagRole", "'RoleName': 'a', 'Tags.member.1.Value': 'b'", "no parameter Tags.member.1.Value.")]
    [InlineData("TagRole", "'RoleName': 'a', 'Tags.member.1.Key': 'b', 'Tags.member.2.Key': '', 'Tags.member.2.Value': ''", null)]
    [InlineData("AttachGroupPolicy", "'GroupName': 'a', 'PolicyArn': 'b'", null)]
    [InlineData("ListUsers", "'Later': '1'", null)]
    public void Identity_change_should_name_the_parameter_that_it_would_ignore(string action, string given, string? expected)
        => AssertRefusal(expected, RefusalOf(IdentityActions.Change, $"{{'action': '{action}', 'parameters': {{{given}}}}}"));

    [Fact]
    public void Every_identity_change_should_list_its_parameters() => Assert.Equal(
        IamActions.All.Keys.Concat(IdentityAdmin.AdminOnlyActions).Where(AuditedCall.IsIamChange).Order(),
        IdentityParameters.All.Select(action => action.Key).Order());

    private static void AssertRefusal(string? expected, string? actual)
    {
        if (expected is null)
            Assert.Null(actual);
        else
            Assert.Contains(expected, actual);
    }

    private static string? RefusalOf(AdminContract contract, string body)
    {
        try
        {
            contract.Validate(Encoding.UTF8.GetBytes(body.Replace('\'', '"')));
            return null;
        }
        catch (AdminException refusal) when (refusal.Fault == AdminFault.Invalid)
        {
            return refusal.Message;
        }
    }
}
