using NannyOrleans.Domain.Guests;

namespace NannyOrleans.Domain.Tests.Guests;

public sealed class RepositoryAddressTests
{
    [Theory]
    [InlineData(" pi-hole/pi-hole\n", "https://github.com/pi-hole/pi-hole")]
    [InlineData("mrdoob/three.js", "https://github.com/mrdoob/three.js")]
    [InlineData("github.com/a/b/", "https://github.com/a/b")]
    [InlineData("http://WWW.GitHub.com/a/b/releases/tag/v1?x=1#top", "https://github.com/a/b")]
    [InlineData("git@github.com:a/b.git", "https://github.com/a/b")]
    [InlineData("https://api.github.com/repos/a/b/releases/latest", "https://github.com/a/b")]
    [InlineData("https://codeberg.org/forgejo/forgejo/releases", "https://codeberg.org/forgejo/forgejo")]
    [InlineData("https://gitlab.com/a/sub/b/-/releases", "https://gitlab.com/a/sub/b")]
    [InlineData("https://git.example.org:3000/a/releases/releases", "https://git.example.org:3000/a/releases")]
    [InlineData("ssh://git@git.example.org:2222/a/b.git", "https://git.example.org/a/b")]
    public void A_pasted_repository_is_kept_in_one_form(string pasted, string kept)
    {
        Assert.Equal(kept, RepositoryAddress.Read(pasted).Address?.ToString());
        Assert.Equal(kept, RepositoryAddress.Read(kept).Address?.ToString());
    }

    [Theory]
    [InlineData("pi-hole", "owner and a repository")]
    [InlineData("https://github.com/a/.git", "owner and a repository")]
    [InlineData("https://github.com/a/b%20c", "owner and a repository")]
    [InlineData("a/b c", "not a repository")]
    [InlineData("file:///a/b", "not a repository")]
    [InlineData("https://me:secret@git.example.org/a/b", "password")]
    [InlineData("http://git.example.org:3000/a/b", "HTTPS")]
    public void Anything_else_gets_its_cure(string pasted, string cure) => Assert.Contains(cure, RepositoryAddress.Read(pasted).Cure);
}
