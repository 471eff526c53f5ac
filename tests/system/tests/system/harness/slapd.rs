//! An LDAP directory for tests: Debian's slapd, run as an ordinary process with its own folder and port.

use std::{
    fmt::Write,
    io::Write as _,
    path::{Path, PathBuf},
    process::{Child, Command, Stdio},
    time::Instant,
};

use super::{Authority, Port, TEST_TIMEOUT, repository_root};

/// A running slapd, which is killed on drop.
pub struct Slapd {
    child: Child,
    dir: tempfile::TempDir,
    /// The folder in which slapd's programs were unpacked, or empty if they are installed on the machine.
    tools_dir: PathBuf,
    /// The URL that is unencrypted until StartTLS.
    pub url: String,
    /// The URL that uses TLS from the start.
    pub tls_url: String,
}

impl Slapd {
    pub const BASE: &str = "dc=example,dc=com";
    /// The DN of a read-only service account.
    pub const READER: &str = "cn=reader,dc=example,dc=com";
    const ADMIN: &str = "cn=admin,dc=example,dc=com";

    /// Starts slapd with the users `p1`, `p2` and so on, with passwords like `secret of p1`. The group Support has all
    /// users, and the group Operators has `p1`.
    pub fn start(people: usize) -> Slapd {
        let script = repository_root().join("tests/system/ldap/slapd.sh");
        let located = Command::new(script).stdin(Stdio::null()).output().unwrap();
        assert!(located.status.success(), "cannot install slapd: {}", String::from_utf8_lossy(&located.stderr));
        let tools_dir = PathBuf::from(String::from_utf8(located.stdout).unwrap().trim());
        let dir = tempfile::tempdir().unwrap();
        let path = |name: &str| dir.path().join(name);
        std::fs::create_dir(path("data")).unwrap();
        let authority = Authority::new();
        let (certificate, key) = authority.certify();
        for (name, text) in [("ca.pem", authority.pem()), ("cert.pem", certificate), ("cert.key", key)] {
            std::fs::write(path(name), text).unwrap();
        }
        std::fs::write(path("slapd.conf"), config(&tools_dir, dir.path())).unwrap();
        std::fs::write(path("people.ldif"), ldif(people)).unwrap();
        let run = |program: &str, args: &[&str]| {
            let output = program_of(&tools_dir, program).args(args).stdin(Stdio::null()).output().unwrap();
            assert!(output.status.success(), "{program}: {}", String::from_utf8_lossy(&output.stderr));
        };
        let (conf, people) = (path("slapd.conf"), path("people.ldif"));
        run("slapadd", &["-q", "-f", conf.to_str().unwrap(), "-l", people.to_str().unwrap()]);
        let (port, tls_port) = (Port::reserve(), Port::reserve());
        let (url, tls_url) = (format!("ldap://{}", port.address()), format!("ldaps://{}", tls_port.address()));
        let log = std::fs::File::create(path("log")).unwrap();
        let mut slapd = program_of(&tools_dir, "slapd");
        // A debug level keeps slapd in the foreground.
        slapd.args(["-d", "0", "-h", &format!("{url}/ {tls_url}/"), "-f"]).arg(&conf);
        let child = slapd.stdin(Stdio::null()).stdout(Stdio::null()).stderr(log).spawn().unwrap();
        let slapd = Slapd { child, dir, tools_dir, url, tls_url };
        let begun = Instant::now();
        while !slapd.run_as_admin("ldapwhoami", &[], "") {
            assert!(
                begun.elapsed() < TEST_TIMEOUT,
                "slapd does not start: {:?}",
                std::fs::read_to_string(slapd.path("log"))
            );
            std::thread::sleep(std::time::Duration::from_millis(20));
        }
        slapd
    }

    /// Returns the router flags for connecting to this directory at `url`.
    pub fn settings<'a>(&'a self, url: &'a str, ca: &'a str) -> Vec<&'a str> {
        vec!["--ldap-urls", url, "--ldap-ca", ca, "--ldap-base", Slapd::BASE, "--ldap-user", Slapd::READER]
    }

    pub fn ca(&self) -> String {
        self.path("ca.pem").to_str().unwrap().to_owned()
    }

    pub fn change(&self, ldif: &str) {
        assert!(self.run_as_admin("ldapmodify", &[], ldif), "{ldif}");
    }

    pub fn delete(&self, people: &[String]) {
        let entries: Vec<String> = people.iter().map(|name| dn(name)).collect();
        assert!(self.run_as_admin("ldapdelete", &entries.iter().map(String::as_str).collect::<Vec<_>>(), ""));
    }

    fn path(&self, name: &str) -> PathBuf {
        self.dir.path().join(name)
    }

    fn run_as_admin(&self, program: &str, args: &[&str], input: &str) -> bool {
        let mut command = program_of(&self.tools_dir, program);
        command.args(["-x", "-H", &self.url, "-D", Slapd::ADMIN, "-w", "admin"]).args(args);
        let mut child = command.stdin(Stdio::piped()).stdout(Stdio::null()).stderr(Stdio::null()).spawn().unwrap();
        child.stdin.take().unwrap().write_all(input.as_bytes()).unwrap();
        child.wait().unwrap().success()
    }
}

impl Drop for Slapd {
    fn drop(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

pub fn dn(name: &str) -> String {
    format!("uid={name},ou=people,{}", Slapd::BASE)
}

/// Returns a user's entry as LDIF.
fn person(name: &str) -> String {
    let (dn, number) = (dn(name), name.trim_start_matches('p'));
    format!(
        "dn: {dn}\nobjectClass: inetOrgPerson\nuid: {name}\ncn: Person {number}\nsn: {number}\ngivenName: Person\n\
         mail: {name}@example.com\ntitle: Engineer\nuserPassword: secret of {name}\n\n"
    )
}

fn ldif(people: usize) -> String {
    let base = Slapd::BASE;
    let mut all = format!(
        "dn: {base}\nobjectClass: dcObject\nobjectClass: organization\no: Example\ndc: example\n\n\
         dn: ou=people,{base}\nobjectClass: organizationalUnit\nou: people\n\n\
         dn: {}\nobjectClass: organizationalRole\nobjectClass: simpleSecurityObject\ncn: reader\nuserPassword: reader\n\n",
        Slapd::READER
    );
    (1..=people).for_each(|number| all.push_str(&person(&format!("p{number}"))));
    for (group, members) in [("Support", people), ("Operators", 1)] {
        write!(all, "dn: cn={group},{base}\nobjectClass: groupOfNames\ncn: {group}\n").unwrap();
        (1..=members).for_each(|number| writeln!(all, "member: {}", dn(&format!("p{number}"))).unwrap());
        all.push('\n');
    }
    all
}

fn config(tools_dir: &Path, dir: &Path) -> String {
    let root = if tools_dir.as_os_str().is_empty() { Path::new("/") } else { tools_dir };
    let (schema, modules) = (root.join("etc/ldap/schema"), root.join("usr/lib/ldap"));
    let (schema, modules, dir) = (schema.display(), modules.display(), dir.display());
    format!(
        "include {schema}/core.schema\ninclude {schema}/cosine.schema\ninclude {schema}/inetorgperson.schema\n\
         modulepath {modules}\nmoduleload back_mdb\npidfile {dir}/pid\n\
         TLSCACertificateFile {dir}/ca.pem\nTLSCertificateFile {dir}/cert.pem\nTLSCertificateKeyFile {dir}/cert.key\n\
         database mdb\nmaxsize 268435456\nsuffix \"{}\"\nrootdn \"{}\"\nrootpw admin\ndirectory {dir}/data\nindex objectClass,uid,entryUUID eq\n\
         limits dn.exact=\"{}\" size=unlimited\n\
         access to attrs=userPassword by anonymous auth by * none\naccess to * by dn.exact=\"{}\" read by * none\n",
        Slapd::BASE,
        Slapd::ADMIN,
        Slapd::READER,
        Slapd::READER,
    )
}

/// Returns a command for one of slapd's programs, with the libraries that were unpacked with it.
fn program_of(tools_dir: &Path, name: &str) -> Command {
    let folder = if name.starts_with("slap") { "usr/sbin" } else { "usr/bin" };
    if tools_dir.as_os_str().is_empty() {
        return Command::new(Path::new("/").join(folder).join(name));
    }
    let mut command = Command::new(tools_dir.join(folder).join(name));
    command
        .env("LD_LIBRARY_PATH", tools_dir.join(format!("usr/lib/{}-linux-gnu", std::env::consts::ARCH)))
        .env("LDAPNOINIT", "1");
    command
}
