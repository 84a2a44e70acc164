// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.28;

/// A token with every way to debit a holder. Anyone can act as its issuer. market.ts holds its code.
contract MarketToken {
    event Transfer(address indexed from, address indexed to, uint256 value);
    event Approval(address indexed owner, address indexed spender, uint256 value);

    uint8 public constant decimals = 2;
    mapping(address => uint256) public balanceOf;
    mapping(address => mapping(address => uint256)) public allowance;
    /// 1: reports the rest of a spent allowance, as OpenZeppelin 4 does. 2: calls the recipient. 3: ERC-404. 4: ERC-721.
    uint256 private immutable kind;

    constructor(uint256 chosen) {
        kind = chosen;
    }

    function supportsInterface(bytes4) external view returns (bool) {
        return kind == 4;
    }

    function transfer(address to, uint256 value) external returns (bool ok) {
        move(msg.sender, to, value, 1);
        ok = true;
        if (kind == 2) (ok,) = to.call("");
    }

    function approve(address spender, uint256 value) external {
        permit(msg.sender, spender, value);
    }

    /// A stand-in for EIP-2612 that checks no signature.
    function permit(address owner, address spender, uint256 value) public {
        allowance[owner][spender] = value;
        emit Approval(owner, spender, value);
    }

    function transferFrom(address from, address to, uint256 value) external {
        if (allowance[from][msg.sender] != type(uint256).max) allowance[from][msg.sender] -= value;
        if (kind == 1) emit Approval(from, msg.sender, allowance[from][msg.sender]);
        move(from, to, value, 1);
    }

    /// A mint, a clawback or a flood.
    function move(address from, address to, uint256 value, uint256 times) public {
        if (from != address(0)) balanceOf[from] -= value * times;
        balanceOf[to] += value * times;
        if (kind != 4) for (uint256 i; i < times; ++i) emit Transfer(from, to, value);
        bytes32 topic = Transfer.selector;
        if (kind >= 3) assembly { log4(0, 0, topic, from, to, 4711) }
    }

    /// Changes a balance without an event, as deposit and withdraw of WETH9 do.
    function setBalance(address holder, uint256 value) external {
        balanceOf[holder] = value;
    }
}

/// A settlement contract, a router or a recipient with a hook.
contract Agent {
    event Ran();

    address private target;
    bytes private armed;

    function run(address to, bytes memory data, bool reports) public {
        (bool ok,) = to.call(data);
        require(ok);
        if (reports) emit Ran();
    }

    function arm(address to, bytes memory data) external {
        (target, armed) = (to, data);
    }

    receive() external payable {
        run(target, armed, false);
    }
}
