using System.Reflection;
using System.Text.Json;
using System.Text.Json.Serialization;
using Predastore.Http.Admin.Storages;
using Predastore.Http.Admin.Users;

namespace Predastore.Http.Tests.Admin;

/// <summary>A program may leave out what it does not care about.</summary>
public sealed class AdminMessageSpecs
{
    public static TheoryData<Type, JsonSerializerContext> Requests => new()
    {
        { typeof(IdentityCall), IdentityAdminJson.Default }, { typeof(AccessQuestion), IdentityAdminJson.Default }, { typeof(ImportRequest), IdentityAdminJson.Default },
        { typeof(AuditQuestion), IdentityAdminJson.Default }, { typeof(BucketPolicyChange), IdentityAdminJson.Default }, { typeof(StorageIds), StorageJson.Default },
    };

    [Theory]
    [MemberData(nameof(Requests))]
    public void Member_that_is_left_out_should_have_its_default(Type type, JsonSerializerContext json)
    {
        object message = JsonSerializer.Deserialize("{}", type, json)!;
        var nullability = new NullabilityInfoContext();
        Assert.Empty(type.GetProperties()
            .Where(member => nullability.Create(member).ReadState == NullabilityState.NotNull && member.GetValue(message) is null)
            .Select(member => member.Name));
    }
}
